import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { V1ObjectMeta } from '@kubernetes/client-node';
import { expect, it, onTestFinished } from 'vitest';
import type { PatchStep } from './cluster-api.ts';
import { SharedTemplate } from './shared-template.ts';
import { imagePatch } from './template-rules.ts';

const OLD = 'node:v1';
const OLD_DIGEST = `sha256:${'a'.repeat(64)}`;
const NEW = { reference: `node:v2@sha256:${'b'.repeat(64)}`, digest: `sha256:${'b'.repeat(64)}` };
const place = (ordinal: number) => ({ statefulSet: 'set', pod: `set-${ordinal}`, container: 'node', otherClients: [] });

function setUp(metadata: V1ObjectMeta = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'template-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const container = { name: 'node', image: OLD };
  const written: unknown[] = [];
  const api = {
    statefulSet: async () => ({
      metadata,
      spec: { selector: {}, template: { spec: { containers: [{ ...container }] } } },
    }),
    patchStatefulSet: async (_: string, steps: readonly PatchStep[]) => {
      container.image = String(steps.at(-1)?.value);
      written.push(container.image);
    },
  };
  // A new one each time, as after a restart of the agent.
  return { container, written, template: () => new SharedTemplate(api, join(folder, 'set.json')) };
}

it('is changed once for all pods, and names the image only after it has kept it for a while', async () => {
  const { template, written } = setUp();
  expect(await template().propose(place(0), NEW, 1_000)).toBe('settling');
  expect(await template().propose(place(1), NEW, 5_000)).toBe('settling');
  expect(await template().propose(place(1), NEW, 11_000)).toBe('named');
  expect(written).toEqual([NEW.reference]);
});

it('goes back with the last pod that was upgraded, whatever other pods run', async () => {
  const { template, container } = setUp();
  for (const ordinal of [0, 1]) await template().propose(place(ordinal), NEW, 1_000);
  await template().settle(place(1), OLD_DIGEST);
  await template().settle(place(0), NEW.digest);
  await template().settle(place(2), NEW.digest);
  expect(container.image).toBe(NEW.reference);
  await template().settle(place(0), OLD_DIGEST);
  expect(container.image).toBe(OLD);
  expect(await template().propose(place(0), NEW, 2_000)).toBe('settling');
});

it('is left to Git for good once its change has been reverted', async () => {
  const { template, container, written } = setUp();
  await template().propose(place(0), NEW, 1_000);
  container.image = OLD;
  expect(await template().propose(place(0), NEW, 2_000)).toBe('left_to_git');
  await template().settle(place(0), OLD_DIGEST);
  expect(await template().propose(place(1), NEW, 99_000)).toBe('left_to_git');
  expect(written).toHaveLength(1);
});

it('is not taken back after somebody else has set another image', async () => {
  const { template, container } = setUp();
  await template().propose(place(0), NEW, 1_000);
  container.image = 'node:v3';
  await template().settle(place(0), OLD_DIGEST);
  expect(container.image).toBe('node:v3');
});

it.each([
  { annotations: { 'hoodcloud.io/template': 'git' } },
  { annotations: { 'argocd.argoproj.io/tracking-id': 'app:apps/StatefulSet:chain/set' } },
  { labels: { 'kustomize.toolkit.fluxcd.io/name': 'chain' } },
  { managedFields: [{ manager: 'argocd-controller' }] },
])('is never changed with %j', async (metadata) => {
  const { template, written } = setUp(metadata);
  expect(await template().propose(place(0), NEW, 1_000)).toBe('left_to_git');
  expect(written).toEqual([]);
});

it('reports a reset instead of fighting it where the agent is told to set the image', async () => {
  const { template, container, written } = setUp({ annotations: { 'hoodcloud.io/template': 'agent' } });
  await template().propose(place(0), NEW, 1_000);
  container.image = OLD;
  expect(await template().propose(place(0), NEW, 2_000)).toBe('reverted');
  expect(written).toHaveLength(1);
});

it('moves init containers with the same image along, but not another client', () => {
  const of = (name: string, image = OLD) => ({ name, image });
  const spec = { initContainers: [of('fetch', 'curl'), of('init')], containers: [of('validator'), of('node')] };
  const steps = imagePatch(spec, '', { ...place(0), otherClients: ['validator'] }, { from: OLD, to: NEW.reference });
  expect(steps.filter(({ op }) => op === 'replace').map(({ path }) => path)).toEqual([
    '/initContainers/1/image',
    '/containers/1/image',
  ]);
});
