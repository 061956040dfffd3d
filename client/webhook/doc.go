// Package webhook delivers order messages to a payee's application, and lets that application verify them.
//
// [Webhook] posts a message to a URL, signed according to Standard Webhooks 1.0. [Command] passes it to a program. Both
// make a single attempt; package orders handles retries and ordering.
//
// On the receiving side, a [Verifier] checks a message's signature and timestamp, and [Prove] checks that the network's
// validators certified its payment. Neither needs a peer. docs/formats.md defines the format under "Order messages".
package webhook
