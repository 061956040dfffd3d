// Package courier submits payments to validators and stores their responses on the Board. It retries a wallet's own
// payments until a quorum has voted, and submits other users' payments once.
package courier
