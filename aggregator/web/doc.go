// Package web contains the aggregator's web page and the handler that serves it. The page is written in TypeScript and
// built into dist from these directories:
//
//   - src: the page, and carol.html, a single-file version that needs no aggregator
//   - peer: the libp2p peer that runs in a browser tab
//   - verifier: verification of payments, votes and QCs in the browser
//   - packages: the npm packages
//   - e2e: browser tests against real networks
//
// The page has no authority: it shows the aggregator's data and the results of its own checks.
package web
