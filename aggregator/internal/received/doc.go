// Package received lists the ordinary Tempo transfers that an account has received with a given memo, for the page of
// a payment request. The query is public, so the package caches its progress and limits its load on the chain node.
package received
