package devchain

// pruned reports whether a block's receipts and logs count as pruned. Like a Tempo 1.13 node with --full or --minimal,
// the chain keeps the header and responds as if the block had no logs. The caller must not hold mu.
func (c *Chain) pruned(b *block) bool {
	return c.cfg.KeepReceipts > 0 && b.number()+uint64(c.cfg.KeepReceipts) <= c.head().number()
}
