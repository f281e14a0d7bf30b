import { readFile } from 'node:fs/promises';

/** The SDK's workflow bundler. A production build is already bundled, and webpack with swc is 120 MB. */
const BUNDLER = /\/@temporalio\/worker\/lib\/workflow\/bundler\.js$/;
const NO_BUNDLER = `
exports.bundleWorkflowCode = async () => {
  throw new Error('workflow code is bundled when the control plane is built; this build lacks workflow-bundle.cjs');
};
exports.WorkflowCodeBundler = class {
  createBundle() {
    return exports.bundleWorkflowCode();
  }
};
`;

/** When it loads, it looks for this source file, which a bundle lacks. The path serves only a warning. */
const WORKER = /\/@temporalio\/worker\/lib\/worker\.js$/;
const LOOKUP = "require.resolve('./workflow-log-interceptor')";

/** Where the SDK looks for its native module. */
const NATIVE = /\/@temporalio\/core-bridge\/common\.js$/;

/** Next to the bundle, because each build is for one platform. */
export const NATIVE_NAME = 'temporal-core.node';

/**
 * Bundles Temporal's worker: loads its native module from next to the bundle, and omits development-only code.
 * @type {import('esbuild').Plugin}
 */
export const temporalWorker = {
  name: 'temporal worker',
  setup: ({ onLoad }) => {
    onLoad({ filter: BUNDLER }, () => ({ contents: NO_BUNDLER, loader: 'js' }));
    onLoad({ filter: WORKER }, async ({ path }) => ({
      contents: (await readFile(path, 'utf8')).replace(LOOKUP, ''),
      loader: 'js',
    }));
    onLoad({ filter: NATIVE }, () => ({
      contents: `exports.requirePrebuilt = () => require(require.resolve('./${NATIVE_NAME}'));`,
      loader: 'js',
    }));
  },
};
