import { randomUUID } from 'node:crypto';
import { copyFile, lstat, readdir, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { create, type MessageInitShape } from '@bufbuild/protobuf';
import {
  ArtifactKind,
  CommandType,
  HookPoint,
  LinkPolicy,
  Operation,
  Outcome,
  type PreflightResult,
  type UpgradePayload,
  UpgradePayloadSchema,
} from '@hoodcloud/contracts/wire/agent-v1';
import { AGENT_CAPABILITIES } from '@hoodcloud/domain/node/agent-capability';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { checksumOf } from '../host/file-hash.ts';
import { ProcessHost } from '../testing/process-host.ts';
import { testArtifact } from '../testing/runtime/test-artifacts.ts';

const PATIENT = { timeout: 60_000, interval: 10 };

let host: ProcessHost;
let artifact: { kind: ArtifactKind; url: string; checksum: string };
beforeAll(async () => {
  host = await ProcessHost.make({ hook_programs: ['/bin/sh'] });
  await host.startAgent();
  const content = await testArtifact('runs');
  artifact = { kind: ArtifactKind.FILE, url: host.releases.publish('v2', content), checksum: checksumOf(content) };
});
afterAll(() => host.dispose());

type Fields = Omit<MessageInitShape<typeof UpgradePayloadSchema>, '$typeName'>;

function upgradeWith(fields: Fields): UpgradePayload {
  const named = { attemptId: randomUUID(), operation: Operation.UPGRADE, binaryName: 'node', targetVersion: 'v2' };
  return create(UpgradePayloadSchema, { ...named, artifact, budgets: { stableMs: 100 }, ...fields });
}

function ask(upgrade: UpgradePayload, withDiffs = true): Promise<PreflightResult> {
  const preflightId = randomUUID();
  host.gateway.say({ case: 'preflight', value: { preflightId, upgrade, withDiffs, expiresInMs: 60_000 } });
  return vi.waitUntil(
    () => host.gateway.all('preflightResult').find((one) => one.preflightId === preflightId),
    PATIENT,
  );
}

function send(upgrade: UpgradePayload): void {
  host.gateway.command({ commandId: upgrade.attemptId, type: CommandType.UPGRADE, expiresInMs: 60_000, upgrade });
}

/** Every file and directory that an upgrade writes to, with the time of its last change. */
async function disk(): Promise<string[]> {
  const names = await readdir(host.folder, { recursive: true });
  const watched = names.filter((name) => /^(bin|etc|data\/\.upgrade-backup|state\/staged)/.test(name));
  const times = watched.map(async (name) => `${name} ${(await lstat(join(host.folder, name))).ctimeMs}`);
  // Only the names of records count, because an acknowledgement rewrites the record of an earlier attempt.
  return [...(await Promise.all(times)), ...names.filter((name) => /^state\/attempts\/[^.]/.test(name))];
}

const config = () => ({ path: join(host.folder, 'etc', 'config.toml'), content: Buffer.from('peers = 100\n') });

it('announces its capabilities', () => {
  expect(host.gateway.all('hello')[0]?.capabilities).toEqual(AGENT_CAPABILITIES);
});

it('accepts a good upgrade and shows its diff, without a download or a change on the host', async () => {
  const before = await disk();
  const upgrade = upgradeWith({ configFiles: [config()] });
  const result = await ask(upgrade);
  expect(result).toMatchObject({ busy: false, refusals: [] });
  expect(result.configs).toMatchObject([
    { path: config().path, diff: expect.stringContaining('-peers = 10\n+peers = 100') },
  ]);
  expect((await ask(upgrade, false)).configs).toMatchObject([{ path: config().path, diff: '' }]);
  expect(host.releases.requests).toEqual([]);
  expect(await disk()).toEqual(before);
});

it('lists every refusal, not only the first', async () => {
  const configFiles = [{ ...config(), lastWrittenChecksum: checksumOf('other') }];
  const { refusals } = await ask(upgradeWith({ configFiles, linkPolicy: LinkPolicy.REPLACE }));
  expect(refusals.map(({ code }) => code)).toEqual(['config_drift', 'no_link']);
});

it.each<[string, () => Fields]>([
  ['unknown_component', () => ({ binaryName: 'other' })],
  ['runtime_mismatch', () => ({ artifact: { ...artifact, kind: ArtifactKind.IMAGE } })],
  ['invalid_payload', () => ({ budgets: { stableMs: 99_000 } })],
  [
    'hook_not_allowed',
    () => ({ hooks: [{ name: 'a', point: HookPoint.BEFORE_STOP, command: ['/bin/true'], timeoutMs: 1000 }] }),
  ],
  ['path_refused', () => ({ configFiles: [{ ...config(), path: join(host.folder, 'node.sh') }] })],
  ['config_drift', () => ({ configFiles: [{ ...config(), lastWrittenChecksum: checksumOf('other') }] })],
  ['backup_gone', () => ({ configFiles: [{ path: config().path, restoreAttemptId: 'pruned' }] })],
  ['no_link', () => ({ linkPolicy: LinkPolicy.REPLACE })],
  ['download_refused', () => ({ artifact: { ...artifact, url: artifact.url.replace('127.0.0.1', 'localhost') } })],
  [
    'signature_missing',
    () => ({
      signaturePolicy: { required: true, publicKeys: ['RWQf6LRCGA9i53mlYecO4IzT51TGPpvWucNSCh1CBM0QTaLn73Y7GFO3'] },
    }),
  ],
])('predicts %s, with which the upgrade then fails', async (code, fields) => {
  const upgrade = upgradeWith(fields());
  const before = await disk();
  const [refusal] = (await ask(upgrade)).refusals;
  expect(await disk()).toEqual(before);
  expect(refusal?.code).toBe(code);
  send(upgrade);
  expect(await host.resultOf(upgrade.attemptId)).toMatchObject({
    errorCode: code,
    errorMessage: expect.stringContaining(refusal?.message ?? '?'),
  });
});

it('answers "busy" during an attempt, which goes on undisturbed', async () => {
  const proceed = join(host.folder, 'proceed');
  const command = ['/bin/sh', '-c', `until [ -e ${proceed} ]; do sleep 0.05; done`];
  const running = upgradeWith({
    hooks: [{ name: 'wait', point: HookPoint.AFTER_INSTALL, command, timeoutMs: 60_000 }],
  });
  send(running);
  await vi.waitUntil(
    () => host.gateway.all('commandProgress').some(({ actionName }) => actionName.includes('wait')),
    PATIENT,
  );
  expect(await ask(upgradeWith({}))).toMatchObject({ busy: true, refusals: [] });
  await writeFile(proceed, '');
  expect(await host.resultOf(running.attemptId)).toMatchObject({ outcome: Outcome.COMPLETED });
});

describe('a binary that was replaced under the running node', () => {
  const path = () => join(host.folder, 'bin', 'node');
  const offer = (content: Uint8Array) => ({
    kind: ArtifactKind.FILE,
    url: host.releases.publish(randomUUID(), content),
    checksum: checksumOf(content),
  });
  async function install(content: Uint8Array, put = rename): Promise<void> {
    const built = join(host.folder, randomUUID());
    await writeFile(built, content, { mode: 0o755 });
    await rm(path());
    await put(built, path());
  }
  /** Expects a refusal before the stop, and follows its advice. */
  async function refusedThenRepaired({ attemptId }: UpgradePayload): Promise<void> {
    const { errorCode, errorMessage, steps } = await host.resultOf(attemptId);
    expect(errorCode).toBe('binary_replaced');
    expect(steps.map(({ actionName }) => actionName)).not.toContain('stop_node');
    await rm(path(), { force: true });
    await copyFile(/\/proc\/\d+\/exe/.exec(errorMessage)?.[0] ?? '', path());
    expect(await ask(upgradeWith({}))).toMatchObject({ refusals: [] });
  }

  it.each<[string, (target: Uint8Array) => Promise<void>]>([
    ['by the target', (target) => install(target)],
    ['by a third build', async () => install(await testArtifact('runs'))],
    ['through a symlink', (target) => install(target, symlink)],
    ['by nothing', () => rm(path())],
  ])('%s is refused by the plan and by the upgrade', async (_, replace) => {
    const target = await testArtifact('crashes');
    await replace(target);
    const upgrade = upgradeWith({ artifact: offer(target) });
    expect((await ask(upgrade)).refusals[0]?.code).toBe('binary_replaced');
    send(upgrade);
    await refusedThenRepaired(upgrade);
  });

  it('after the backup is refused at the stop', async () => {
    const command = ['/bin/sh', '-c', `cp --remove-destination ${host.folder}/bin/.download-node ${path()}`];
    const hooks = [{ name: 'make', point: HookPoint.BEFORE_STOP, command, timeoutMs: 60_000 }];
    const upgrade = upgradeWith({ artifact: offer(await testArtifact('crashes')), hooks });
    send(upgrade);
    await refusedThenRepaired(upgrade);
  });

  it.each<[string, Fields]>([
    ['a fork', { fork: { height: 100n } }],
    ['a rollback', { undoesAttemptId: 'earlier' }],
  ])('is only noted for %s', async (_, fields) => {
    await install(await testArtifact('crashes'));
    const upgrade = upgradeWith({ artifact: offer(await testArtifact('runs')), ...fields });
    const { refusals, notes } = await ask(upgrade);
    expect([refusals, notes.join()]).toEqual([[], expect.stringContaining('no backup can hold')]);
    send(upgrade);
    expect(await host.resultOf(upgrade.attemptId)).toMatchObject({ outcome: Outcome.COMPLETED });
  });
});
