import { randomUUID } from 'node:crypto';
import { lstat, readdir, writeFile } from 'node:fs/promises';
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
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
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
