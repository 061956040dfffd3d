// Package planner plans an account's next payment: its slot, fee, expiry and the credits that fund it. It combines the
// chain state at the newest finalized block, a replica's evidence and this peer's own promises. A wallet signs the
// payments that it plans; a peer without keys plans for external wallets.
package planner
