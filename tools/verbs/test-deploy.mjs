import { join } from 'node:path';
import { ROOT } from '../bootstrap/paths.mjs';
import { runVisible } from '../bootstrap/run-command.mjs';
import { runTypeScript } from '../bootstrap/run-typescript.mjs';
import { setUp } from '../bootstrap/set-up.mjs';
import { prepareTier } from './test/tiers.mjs';

const SUITES = { compose: testCompose, helm: testHelm };

/**
 * `test:deploy [compose] [helm]`: deploys images built from this tree, with deploy/compose.yaml on a separate Docker
 * daemon and with the chart on a real kubelet, and disturbs them during rollouts (docs/testing.md).
 * `test:deploy lab`: keeps a cluster, hosts and a control plane running, for trying things by hand.
 */
export async function run(args) {
  const unknown = args.find((name) => !(name in SUITES) && name !== 'lab');
  await setUp({ stores: true });
  const refusal = unknown ? `There is no suite "${unknown}". Name compose or helm.` : await prepareTier('host');
  if (refusal) {
    console.error(refusal);
    return 2;
  }
  if (args.includes('lab')) return runTypeScript('test/e2e/kubernetes/open-lab.ts', []);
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
  const { clusterPath } = await import('../deploy/cluster-path.mjs');
  const { controlPlaneFiles } = await import('../images/build-images.mjs');
  const test = [
    process.execPath,
    '--import',
    'tsx',
    'test/deploy/helm-stack.ts',
    JSON.stringify(await controlPlaneFiles()),
  ];
  const env = { ...process.env, PATH: await clusterPath() };
  return (await runVisible(join(ROOT, 'test/deploy/cluster.sh'), test, { env })).code;
}
