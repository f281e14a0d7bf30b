/** dockerode's dependencies for SSH and image builds. Some are native code, which cannot be bundled. */
const NOT_OURS = /^(ssh2|tar-fs|@balena\/dockerignore|@grpc\/proto-loader|protobufjs)$/;
const DOCKERODE = /\/node_modules\/(dockerode|docker-modem)\//;

/**
 * Bundles only the part of dockerode that the agent uses: Docker over a Unix socket.
 * @type {import('esbuild').Plugin}
 */
export const temporalClientOnly = {
  name: 'engine client only',
  setup: ({ onResolve, onLoad }) => {
    onResolve({ filter: NOT_OURS }, ({ path, importer }) =>
      DOCKERODE.test(importer) ? { path, namespace: 'left-out' } : undefined,
    );
    onLoad({ filter: /./, namespace: 'left-out' }, () => ({ contents: 'module.exports = {};', loader: 'js' }));
  },
};
