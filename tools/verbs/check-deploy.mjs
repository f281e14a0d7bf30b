import { join } from 'node:path';
import { ROOT } from '../bootstrap/paths.mjs';
import { runCollected } from '../bootstrap/run-command.mjs';
import { setUp } from '../bootstrap/set-up.mjs';
import { goTool } from '../deploy/go-tools.mjs';
import { findWrongManifests } from '../deploy/kubernetes-manifests.mjs';

const COMPOSE_FILES = [['compose.yaml'], ['compose.yaml', 'compose.stand-ins.yaml']];

const CHECKS = {
  compose: findWrongComposeFiles,
  kustomize: findWrongManifests,
  async helm() {
    await setUp();
    return (await import('../deploy/helm-chart.mjs')).findWrongChart();
  },
};

/**
 * `check:deploy [compose] [kustomize] [helm]`: validates the Compose files with Compose, the manifests with kustomize
 * and kubeconform, and the chart with a Kubernetes API server.
 */
export async function run(given) {
  const names = given.length > 0 ? given : Object.keys(CHECKS);
  if (!names.every((name) => Object.hasOwn(CHECKS, name))) {
    console.error(`Usage: npm run check:deploy -- [${Object.keys(CHECKS).join('] [')}]`);
    return 2;
  }
  for (const name of names) {
    const complaint = await CHECKS[name]();
    if (complaint === undefined) continue;
    console.error(complaint.trimEnd());
    return 1;
  }
  console.log(`✓ ${names.join(', ')}`);
  return 0;
}

async function findWrongComposeFiles() {
  const compose = process.env.COMPOSE_BIN ?? (await goTool('docker-compose'));
  for (const files of COMPOSE_FILES) {
    const flags = files.flatMap((file) => ['-f', join(ROOT, 'deploy', file)]);
    const { code, output } = await runCollected(compose, [...flags, '--profile', 'monitoring', 'config', '--quiet']);
    if (code !== 0) return `${files.join(' + ')}:\n${output}`;
    if (output.trim() !== '') return `${files.join(' + ')}: ${output}`;
    console.log(`  ${files.join(' + ')}: valid`);
  }
  return undefined;
}
