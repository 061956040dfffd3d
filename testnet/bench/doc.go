// Package bench measures the throughput and latency of a testnet. For comparison it measures the [Floor], the minimum
// cost of the same payments, in the same process and on the same disk.
package bench
