import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { ROOT } from '../bootstrap/paths.mjs';
import { runCollected } from '../bootstrap/run-command.mjs';
import { kubernetesProgram, withApiServer } from './api-server.mjs';
import { podChecker } from './pod-settings.mjs';

const CHART = join(ROOT, 'deploy/helm');
const NAMESPACE = 'hoodcloud';
const MINIMAL = ['--values', join(CHART, 'ci/minimal.yaml')];

/** Mistakes that must stop an install, each with a part of its message. */
const MISTAKES = {
  'image.repository=': 'image.repository is required',
  'temporal.address=': 'temporal.address is required',
  'postgres.url=postgres://user:secret@db/name': 'url',
  'gateway.replica=3': 'replica',
  'chains.existingClaim=chains,chains.s3.url=s3://bucket': 'set only one of',
  'chains.existingConfigMap=chains': 'needs chains.paths',
};

/**
 * Installs the chart on a real API server and upgrades it through every example in `ci`. Each pod must be admitted
 * under the `restricted` Pod Security Standard, and its settings must pass `hoodcloud config check`.
 * @returns {Promise<string | undefined>} what is wrong
 */
export async function findWrongChart() {
  const folder = mkdtempSync(join(tmpdir(), 'hoodcloud-chart-'));
  try {
    const program = await kubernetesProgram('helm');
    const env = { ...process.env, HELM_CACHE_HOME: folder, KUBECONFIG: join(folder, 'none') };
    const helm = async (...args) => {
      const { code, output, stdout } = await runCollected(program, args, { env });
      if (code !== 0) throw new Error(`helm ${args[0]}:\n${output}`);
      return stdout;
    };
    await checkValues(helm);
    const checkPod = await podChecker(folder);
    await withApiServer(folder, (server) => checkExamples(helm, server, checkPod));
    return undefined;
  } catch (error) {
    return error.message;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

async function checkValues(helm) {
  await helm('lint', '--strict', CHART, ...MINIMAL, '--set', 'podMonitor.enabled=true,podMonitor.labels.team=a');
  for (const [values, message] of Object.entries(MISTAKES)) {
    const answer = await helm('template', CHART, ...MINIMAL, '--set', values).catch((error) => error);
    if (!(answer instanceof Error && answer.message.includes(message))) {
      throw new Error(`--set ${values} is not refused with "${message}"`);
    }
  }
  console.log(`  chart: lint passes, and ${Object.keys(MISTAKES).length} mistakes in values are refused`);
}

async function checkExamples(helm, { call, kubeconfig }, checkPod) {
  const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
  await call('POST', '/api/v1/namespaces', { metadata: { name: NAMESPACE, labels } });
  const core = `/api/v1/namespaces/${NAMESPACE}`;
  await call('POST', `${core}/serviceaccounts`, { metadata: { name: 'default' } }); // a controller's job
  const { gitVersion } = await call('GET', '/version');
  const release = ['hoodcloud', '--namespace', NAMESPACE, '--kubeconfig', kubeconfig];
  for (const example of readdirSync(join(CHART, 'ci'))) {
    // Helm would wait for the migration, which no node runs here. The Job is submitted below.
    await helm('upgrade', '--install', ...release, CHART, '--values', join(CHART, 'ci', example), '--no-hooks');
    const hooks = objectsIn(await helm('get', 'hooks', ...release));
    const objects = [...objectsIn(await helm('get', 'manifest', ...release)), ...hooks];
    for (const object of objects) {
      const metadata = { ...object.metadata, name: `copy-${object.metadata.name}` };
      await call('POST', `${collectionOf(object)}?dryRun=All&fieldValidation=Strict`, { ...object, metadata });
    }
    const { items: configMaps } = await call('GET', `${core}/configmaps`);
    const workloads = objects.filter(({ spec }) => spec?.template !== undefined);
    for (const workload of workloads) {
      const { metadata, spec } = workload.spec.template;
      await call('POST', `${core}/pods?dryRun=All`, { metadata: { ...metadata, name: 'pod' }, spec });
      await checkPod(spec, hooks.includes(workload) ? [] : configMaps);
    }
    console.log(
      `  chart, ${example}: Kubernetes ${gitVersion} accepts ${objects.length} objects; ${workloads.length} pods pass config check`,
    );
  }
  await helm('uninstall', ...release);
}

function objectsIn(manifest) {
  return parseAllDocuments(manifest).flatMap((document) => document.toJS() ?? []);
}

function collectionOf({ apiVersion, kind }) {
  const plural = `${kind.toLowerCase().replace(/y$/, 'ie').replace(/s$/, 'se')}s`;
  return `/${apiVersion === 'v1' ? 'api' : 'apis'}/${apiVersion}/namespaces/${NAMESPACE}/${plural}`;
}
