import { relative } from 'node:path';
import { ROOT } from '../bootstrap/paths.mjs';

const namespace = 'lazy-library';

/**
 * In a split bundle, `import()` of a CommonJS library gives only its default export, while Node and the type checker
 * also give the named ones. A static import has them all, so each library is loaded through a module that imports it.
 * That module exports `then`, which makes `import()` resolve to the library itself.
 * @type {import('esbuild').Plugin}
 */
export const lazyLibraries = {
  name: 'lazy libraries',
  setup: ({ onResolve, onLoad, resolve }) => {
    onResolve({ filter: /./ }, async ({ path, kind, resolveDir }) => {
      if (kind !== 'dynamic-import') return undefined;
      const { path: file } = await resolve(path, { kind: 'import-statement', resolveDir });
      return file.includes('/node_modules/') ? { path: `./${relative(ROOT, file)}`, namespace } : undefined;
    });
    onLoad({ filter: /./, namespace }, ({ path }) => ({
      contents: `import * as library from ${JSON.stringify(path)}; export const then = (resolve) => resolve(library);`,
      resolveDir: ROOT,
    }));
  },
};
