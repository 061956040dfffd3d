import { defineConfig, mergeConfig } from 'vite';
import { budget } from './budget.ts';
import common from './vite.common.ts';

// The page that an aggregator serves.
export default mergeConfig(common, defineConfig({
  define: { HAS_AGGREGATOR: true },
  // What every visitor needs is one file: on a slow line each further one costs its headers and a round trip.
  build: { rolldownOptions: { output: { codeSplitting: { groups: [{ name: 'shell', tags: ['$initial'] }] } } } },
  plugins: [budget()],
}));
