import { defineConfig, type Plugin } from 'vite';

/** Removes gossipsub's Prometheus metrics from the bundle. A tab passes no registry, so that code never runs. */
function withoutGossipMetrics(): Plugin {
  const condition = 'if (options.metricsRegister != null) {';
  return {
    name: 'without-gossip-metrics',
    transform: {
      filter: { id: /@libp2p.gossipsub.dist.src.gossipsub\.js$/ },
      handler(code: string): string {
        if (!code.includes(condition)) this.error(`gossipsub no longer contains "${condition}": update this plugin`);
        return code.replace(condition, 'if (false) {');
      },
    },
  };
}

// The builds are reproducible: the lockfile pins every tool, names of files follow from
// their content, and nothing of the machine or the hour gets in.
export default defineConfig({
  base: './',
  // npm installs these many times over, with the same code: once is enough.
  resolve: { dedupe: ['uint8arraylist', 'uint8arrays', 'multiformats'] },
  plugins: [withoutGossipMetrics()],
  oxc: { jsx: { runtime: 'automatic', importSource: 'preact' } },
  build: {
    target: 'es2023',
    cssTarget: ['chrome123', 'firefox121', 'safari17.5'], // these know light-dark()
    modulePreload: { polyfill: false },
    reportCompressedSize: false,
    assetsInlineLimit: 0, // the content security policy allows no data: but for images
    chunkSizeWarningLimit: 1000,
    // These do nothing when they are loaded, and do not say so: what nobody uses of them is left out.
    rolldownOptions: { treeshake: { moduleSideEffects: [{ test: /node_modules.(cborg|multiformats)./, sideEffects: false }] } },
  },
});
