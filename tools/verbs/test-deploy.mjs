import { delimiter, dirname, join } from 'node:path';
import { ROOT } from '../bootstrap/paths.mjs';
import { runVisible } from '../bootstrap/run-command.mjs';
import { runTypeScript } from '../bootstrap/run-typescript.mjs';
import { setUp } from '../bootstrap/set-up.mjs';
import { preparePackages, prepareTier } from './test/tiers.mjs';

const SUITES = { compose: testCompose, helm: testHelm };

/**
 * `test:deploy [compose] [helm]`: deploys images built from this tree, with deploy/compose.yaml on a separate Docker
 * daemon and with the chart on a real kubelet, and disturbs them during rollouts (docs/testing.md).
 */
export async function run(args) {
  const unknown = args.find((name) => !(name in SUITES));
  await setUp({ stores: true });
  const refusal = unknown ? `There is no suite "${unknown}". Name compose or helm.` : await prepareTier('host');
  if (refusal) {
    console.error(refusal);
    return 2;
  }
  let worst = 0;
  for (const name of args.length > 0 ? args : Object.keys(SUITES)) worst = Math.max(worst, await SUITES[name]());
  return worst;
}

/** @returns {Promise<number>} the exit code */
async function testCompose() {
  const { goTool } = await import('../deploy/go-tools.mjs');
  return runTypeScript('test/deploy/compose-stack.ts', [await goTool('docker-compose')]);
}

/**
 * The cluster has no network, so everything is fetched and built before it starts.
 * @returns {Promise<number>} the exit code
 */
async function testHelm() {
  const { kubernetesProgram } = await import('../deploy/api-server.mjs');
  const { controlPlaneFiles } = await import('../images/build-images.mjs');
  await preparePackages({ 'containernetworking-plugins': '/usr/lib/cni/bridge' });
  const path = [process.env.PATH];
  for (const program of ['helm', 'etcd', 'kube-apiserver', 'kubelet', 'kubectl']) {
    path.push(dirname(await kubernetesProgram(program)));
  }
  const test = [
    process.execPath,
    '--import',
    'tsx',
    'test/deploy/helm-stack.ts',
    JSON.stringify(await controlPlaneFiles()),
  ];
  const env = { ...process.env, PATH: path.join(delimiter) };
  return (await runVisible(join(ROOT, 'test/deploy/cluster.sh'), test, { env })).code;
}
