import { join, resolve } from 'node:path';
import { build } from 'esbuild';
import { ROOT } from '../bootstrap/paths.mjs';
import { temporalClientOnly } from './engine-client.mjs';
import { withoutInkTools } from './ink-tools.mjs';

/** The entry point of each single-file bundle. */
const ENTRIES = {
  cli: 'packages/cli/src/bin/hoodctl.ts',
  agent: 'packages/agent/src/bin/hoodcloud-agent.ts',
  'kubernetes-agent': 'packages/agent/src/bin/hoodcloud-kubernetes-agent.ts',
  demo: 'tools/demo/demo.ts',
};

// Usage: node tools/build/bundle-program.mjs cli|agent|kubernetes-agent|demo|SOURCE FILE
const [name, file] = process.argv.slice(2);
await build({
  entryPoints: [name in ENTRIES ? join(ROOT, ENTRIES[name]) : resolve(name)],
  outfile: resolve(file),
  bundle: true,
  platform: 'node',
  target: 'node26',
  format: 'esm',
  legalComments: 'none',
  logLevel: 'warning',
  inject: [join(ROOT, 'tools/bootstrap/need-node.mjs')],
  plugins: [temporalClientOnly, withoutInkTools],
  // Selects React's production build for the terminal UI.
  ...(['cli', 'demo'].includes(name) && { define: { 'process.env.NODE_ENV': '"production"' } }),
  jsx: 'automatic',
  // Bundled CommonJS libraries need `require`. The alias avoids a clash with their own imports.
  banner: {
    js: "import { createRequire as hoodcloudRequire } from 'node:module'; const require = hoodcloudRequire(import.meta.url);",
  },
});
