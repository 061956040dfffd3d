// Package health tracks a peer's health conditions. Each component registers its conditions once, with a function that
// checks them. Commands, the web page, logs, metrics and alerts all show those results, and have no thresholds of their
// own.
//
// The checks of the chain, the committee and resources are plain functions, so that `allegro doctor` can apply them to
// its own measurements while the peer is stopped.
package health
