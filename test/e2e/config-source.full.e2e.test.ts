import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { ChainView } from '@hoodcloud/contracts/http/chains';
import type { IncidentView } from '@hoodcloud/contracts/http/incidents';
import { BucketSource } from '@hoodcloud/controlplane/manifests/source/bucket-source';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { manifestFor } from './stack/chain-folder.ts';
import { TestS3 } from './stack/s3-server.ts';
import { Stack } from './stack/stack.ts';
import { sharedStores } from './stack/stores.ts';
import { BINARY, NODE_TYPE, type TinyHost } from './stack/tiny-host.ts';
import { type TinyRelease, tinyRelease } from './stack/tiny-release.ts';

const CHAIN = 'synced';
const PREFIX = 'fleet/config';
const OLD = tinyRelease('v1');
const PROFILE_PATH = `${CHAIN}/profile.yaml`;
const RUNTIME_PATH = `${CHAIN}/runtime.yaml`;
const RUNTIME = 'runtime: { type: process }\nbudgets: { stop_seconds: 600 }\n';
/** A release that stalls keeps running, so only these expressions can fail it: its height stays at 0. */
const PROFILE = `chain_profile_id: ${CHAIN}
node_types: [${NODE_TYPE}]
binaries:
  - name: ${BINARY}
    known_versions: [{ version: v1, checksum: "${OLD.checksum}" }]
health:
  healthy_expression: metrics.tiny_height > 0.0
  synced_expression: "true"
  health_wait_seconds: 6
  stable_seconds: 1
`;

/** What a sync does to the place that the control plane reads. */
interface Source {
  put(path: string, text: string): Promise<void>;
  delete(path: string): Promise<void>;
  /** @returns a function that ends the outage */
  fail(): () => void;
}

let s3: TestS3;
beforeAll(async () => {
  vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true');
  s3 = await TestS3.start();
});
afterAll(async () => {
  await s3?.dispose();
  vi.unstubAllEnvs();
});

function bucket(): Source {
  return {
    put: (path, text) => s3.put(`${PREFIX}/${path}`, text),
    delete: (path) => s3.delete(`${PREFIX}/${path}`),
    fail: () => s3.freeze(),
  };
}

function directory(root: string): Source {
  return {
    put: async (path, text) => {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), text);
    },
    delete: async (path) => rmSync(join(root, path)),
    fail: () => {
      renameSync(root, `${root}.away`);
      return () => renameSync(`${root}.away`, root);
    },
  };
}

describe('a bucket', () => {
  const open = (more: object = {}) => {
    const { bucket, endpoint, credentials } = s3;
    const settings = { bucket, endpoint, credentials, prefix: 'paged/', pathStyle: true, region: 'us-east-1' };
    return new BucketSource({ ...settings, ...more }, 2);
  };

  it('is listed page by page below its prefix, with versions that follow the content', async () => {
    const paths = ['a/profile.yaml', 'ab/profile.yaml', ...[1, 2, 3, 4, 5].map((n) => `upgrades/a/v${n}.yaml`)];
    for (const path of [...paths, 'README.md']) await s3.put(`paged/${path}`, path);
    await s3.put('paged-not/c/profile.yaml', 'outside');
    const source = open();
    const all = await source.list(null);
    expect(all.map(({ path }) => path).sort()).toEqual(paths);
    await s3.put('paged/a/profile.yaml', 'changed');
    const changed = (await source.list('a')).filter((now) => !all.some((was) => was.version === now.version));
    expect(changed.map(({ path }) => path)).toEqual(['a/profile.yaml']);
    expect(String(await source.read('a/profile.yaml'))).toBe('changed');
    expect(await source.read('a/runtime.yaml')).toBeNull();
    await source.close();
  });

  it.each([
    ['a wrong secret', { credentials: { accessKeyId: 'test-key', secretAccessKey: 'wrong' } }, 'SignatureDoesNotMatch'],
    ['a wrong name', { bucket: 'nothing' }, 'NoSuchBucket'],
  ])('with %s is unreadable, not empty', async (_, more, cause) => {
    const source = open(more);
    await expect(source.list(null)).rejects.toThrow(`cannot be read (${cause})`);
    await source.close();
  });
});

describe.each(['bucket', 'directory'] as const)('chain files in a %s that break during a rollout', (kind) => {
  let stack: Stack;
  let source: Source;
  let host: TinyHost;
  const manifests = new Map<string, string>();

  const chain = () => stack.get<ChainView>(`/chains/${CHAIN}`);
  const incidents = async () =>
    (await stack.get<{ items: IncidentView[] }>('/incidents')).items.filter(
      ({ category, status }) => category === 'config_invalid' && status !== 'resolved',
    );
  const untilOneIncident = (summary: RegExp) =>
    until(`one incident that says ${summary}`, async () => {
      const open = await incidents();
      if (open.length === 1 && summary.test(open[0]?.summary ?? '')) return open[0];
      throw new Error(JSON.stringify(open));
    });

  async function create(release: TinyRelease): Promise<string> {
    const url = stack.artifacts.publish(`${CHAIN}/${release.version}`, release.content);
    const path = `upgrades/${CHAIN}/${release.version}.yaml`;
    manifests.set(path, JSON.stringify(manifestFor(CHAIN, release, url)));
    await source.put(path, manifests.get(path) ?? '');
    return stack.create(CHAIN, release.version, '--strategy', 'rolling');
  }

  /** Starts the rollout and keeps its node in the middle of stopping. @returns a function that lets it stop */
  async function startAndHold(id: string): Promise<() => void> {
    host.stopSlowly();
    await stack.plane.hoodctl.does('rollout', 'start', id);
    await until('the node to be stopping', async () => host.isClosing());
    return () => host.stopAtLast();
  }

  async function restore(): Promise<void> {
    for (const [path, text] of [[RUNTIME_PATH, RUNTIME], [PROFILE_PATH, PROFILE], ...manifests] as const) {
      await source.put(path, text);
    }
    await until('the incident to resolve', async () => (await incidents()).length === 0);
  }

  beforeAll(async () => {
    const env = { HOODCLOUD_CONFIG_POLL_SECONDS: '1', ...(kind === 'bucket' && s3.settings(PREFIX)) };
    stack = await Stack.open(await sharedStores(), env);
    source = kind === 'bucket' ? bucket() : directory(stack.plane.configDir);
    await restore();
    await until('the chain to be loaded', async () => (await chain()).last_error === null);
    [host] = (await stack.fleet(CHAIN, 1, OLD)) as [TinyHost];
  }, 600_000);
  afterAll(() => stack?.dispose());

  it('do not keep a good rollout from taking a pause and completing', async () => {
    const good = tinyRelease('v2');
    const id = await create(good);
    const { snapshot } = await chain();
    const letStop = await startAndHold(id);
    await source.put(PROFILE_PATH, PROFILE.slice(0, PROFILE.indexOf('checksum')));
    const first = await untilOneIncident(/^synced\/profile\.yaml:5:/);
    expect((await stack.plane.hoodctl.post(`/rollouts/${id}/pause`)).status).toBe(200);
    await source.put(PROFILE_PATH, PROFILE.slice(0, PROFILE.indexOf('  stable_seconds')));
    expect((await untilOneIncident(/^synced\/profile\.yaml:9: .*half written/))?.id).toBe(first?.id);
    expect(await stack.plane.hoodctl.does('chain', 'list')).toMatch(/synced .* \d+ +synced\/profile\.yaml:9:/);
    letStop();
    // A pause takes effect when the node in flight has finished, which may also complete the rollout.
    const { status } = await stack.untilStatus(id, 'paused', 'completed');
    if (status === 'paused') expect((await stack.plane.hoodctl.post(`/rollouts/${id}/resume`)).status).toBe(200);
    await stack.untilStatus(id, 'completed');
    expect((await stack.nodesOf(id))[0]?.status).toBe('succeeded');
    await restore();
    expect(snapshot?.hash).toBe((await chain()).snapshot?.hash);
  });

  it('do not let a bad node pass when all of them are deleted, even after roles restart', async () => {
    const id = await create(tinyRelease('v3', 'stalls'));
    const letStop = await startAndHold(id);
    for (const path of [PROFILE_PATH, RUNTIME_PATH, ...manifests.keys()]) await source.delete(path);
    await untilOneIncident(/^synced\/profile\.yaml: the file is missing/);
    await stack.plane.killRoles('api', 'gateway', 'reconciler');
    await stack.plane.startRoles('api', 'gateway', 'reconciler');
    writeFileSync(join(host.dataDir, 'height'), '0\n');
    letStop();
    const node = await until('the node to fail or pass', async () => {
      const [row] = await stack.nodesOf(id);
      return (row?.status === 'succeeded' || row?.upgrade_phase === 'ROLLED_BACK') && row;
    });
    expect(node.upgrade_phase).toBe('ROLLED_BACK');
    expect(host.journal('starts').slice(-2)).toEqual(['v3 stalls', 'v2 runs']);
    const rollout = await stack.untilStatus(id, 'failed', 'paused');
    expect(rollout.manifest_drift).toBe('missing');
    if (rollout.status === 'paused') await stack.plane.hoodctl.post(`/rollouts/${id}/cancel`);
    await stack.untilStatus(id, 'failed', 'canceled');
    await restore();
  });

  it('do not block status or cancel while the whole source is away, and can be exported', async () => {
    const id = await create(tinyRelease('v4'));
    const exported = mkdtempSync(join(tmpdir(), 'hoodcloud-export-'));
    const recover = source.fail();
    try {
      await untilOneIncident(kind === 'bucket' ? /^s3:\/\/chains\/fleet\/config\/ / : /does not exist/);
      expect((await stack.rollout(id)).status).toBe('pending');
      expect((await stack.plane.hoodctl.post(`/rollouts/${id}/cancel`)).status).toBe(200);
      await stack.untilStatus(id, 'canceled');
      await stack.plane.hoodctl.does('chain', 'export', CHAIN, exported);
      expect(readFileSync(join(exported, PROFILE_PATH), 'utf8')).toBe(PROFILE);
    } finally {
      recover();
      rmSync(exported, { recursive: true });
    }
    await until('the incident to resolve', async () => (await incidents()).length === 0);
  });
});
