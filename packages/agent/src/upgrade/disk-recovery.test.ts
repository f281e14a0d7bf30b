import { mkdir, mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { create } from '@bufbuild/protobuf';
import {
  ArtifactKind,
  type CommandResult,
  CommandSchema,
  CommandType,
  Operation,
  Outcome,
} from '@hoodcloud/contracts/wire/agent-v1';
import { ROLLBACK_WAITS_FOR_DISK } from '@hoodcloud/domain/attempt/disk-wait';
import { pino } from 'pino';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { checksumOf } from '../host/file-hash.ts';
import { FakeHost } from '../testing/fake/fake-host.ts';
import { FakeRuntime } from '../testing/fake/fake-runtime.ts';
import { DiskRecovery } from './disk-recovery.ts';
import { AttemptStore } from './record/attempt-store.ts';
import { UpgradeHandler } from './upgrade-handler.ts';

const URL = 'https://releases/new';
const OLD = checksumOf('old binary');

let folder: string;
let host: FakeHost;
let target: string;
let now: number;
let results: CommandResult[];
/** The errno with which each of these adapter methods fails. */
let failing: Record<string, string>;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'hoodcloud-recovery-'));
  host = new FakeHost(OLD);
  host.wanted = true;
  host.spawn();
  target = host.publish(URL, 'new binary');
  now = 1_000_000;
  results = [];
  failing = {};
});
afterEach(() => rm(folder, { recursive: true, force: true }));

function fail(method: string): void {
  const code = failing[method];
  if (code !== undefined) throw Object.assign(new Error(`${code} in ${method}`), { code, syscall: 'write' });
}

/** A new agent process on the same host and disk. */
async function agent(faultPoint: (name: string) => Promise<unknown> = async () => undefined) {
  const store = await AttemptStore.open(folder, () => undefined);
  const log = pino({ level: 'silent' });
  const environment = { store, log, faultPoint: async (name: string) => void (await faultPoint(name)), now: () => now };
  const runtime = Object.assign(new FakeRuntime(host, fail), { reserveForRollback: async () => fail('reserve') });
  const component = { binaryName: 'node', dataDir: join(folder, 'data'), runtime };
  const reports = { onProgress: () => undefined, onResult: (result: CommandResult) => results.push(result) };
  const handler = new UpgradeHandler(environment, [component], reports);
  const recovery = new DiskRecovery({
    environment,
    handler,
    component,
    runsAttempts: true,
    isStaged: async () => false,
  });
  const send = (operation: Operation) => {
    const artifact = { kind: ArtifactKind.FILE, url: URL, checksum: target };
    const upgrade = { attemptId: 'a.1', operation, upgradeId: 'v2', binaryName: 'node', artifact };
    const command = { commandId: Operation[operation], type: CommandType.UPGRADE, expiresInMs: 60_000, upgrade };
    return handler.handle(create(CommandSchema, command));
  };
  return { send, recover: () => recovery.finish() };
}

const reserves = () => readdir(join(folder, 'reserve'));
const outcomes = () => results.map(({ commandId, outcome }) => `${commandId} ${Outcome[outcome]}`);

it('does not stop the node if the reserve does not fit', async () => {
  const { process } = host;
  failing = { reserve: 'ENOSPC' };
  await (await agent()).send(Operation.UPGRADE);
  expect(results).toMatchObject([{ outcome: Outcome.ROLLED_BACK, errorCode: 'disk_full' }]);
  expect(host.process).toBe(process);
  expect(await reserves()).toEqual([]);
});

it.each([Operation.CONFIRM, Operation.COMPENSATE])('keeps the reserve until operation %s', async (operation) => {
  const { send, recover } = await agent();
  await send(Operation.UPGRADE);
  await recover();
  expect(await reserves()).toEqual(['node']);
  await send(operation);
  expect(await reserves()).toEqual([]);
});

it('releases the reserve of an upgrade that is never confirmed, and one that a crash left', async () => {
  const { send, recover } = await agent();
  await send(Operation.UPGRADE);
  now += 25 * 3_600_000;
  await recover();
  expect(await reserves()).toEqual([]);
  await mkdir(join(folder, 'reserve/node'));
  await recover();
  expect(await reserves()).toEqual([]);
});

it.each(['EROFS', 'ENOSPC', 'EDQUOT'])('finishes a rollback that %s stopped, after a restart', async (errno) => {
  host.behaviours.set(target, 'crashes');
  failing = { restoreArtifact: errno };
  await (await agent()).send(Operation.UPGRADE);
  expect(results[0]?.errorMessage).toContain(ROLLBACK_WAITS_FOR_DISK);
  failing = {};
  await (await agent()).recover();
  expect(outcomes()).toEqual(['UPGRADE FAILED_ROLLBACK', 'UPGRADE ROLLED_BACK']);
  expect(host.process?.checksum).toBe(OLD);
  expect(await reserves()).toEqual([]);
});

it('does not repeat a rollback that failed for another reason', async () => {
  host.behaviours.set(target, 'crashes');
  failing = { restoreArtifact: 'EACCES' };
  const { send, recover } = await agent();
  await send(Operation.UPGRADE);
  failing = {};
  await recover();
  expect(outcomes()).toEqual(['UPGRADE FAILED_ROLLBACK']);
  expect(await reserves()).toEqual([]);
});

it('changes no file under a node that an operator has started meanwhile', async () => {
  const { send, recover } = await agent();
  await send(Operation.UPGRADE);
  failing = { restoreArtifact: 'EROFS' };
  await send(Operation.COMPENSATE);
  failing = {};
  Object.assign(host, { held: false, wanted: true }).spawn();
  await recover();
  expect(host.installed).toBe(target);
  expect(outcomes()).toEqual(['UPGRADE COMPLETED', 'COMPENSATE FAILED_ROLLBACK']);
});

it('starts the node although the download cannot be deleted, and deletes it later', async () => {
  failing = { installArtifact: 'EROFS', discardArtifact: 'EROFS' };
  const { send, recover } = await agent();
  await send(Operation.UPGRADE);
  expect(host.process?.checksum).toBe(OLD);
  expect(host.acquired).not.toBeNull();
  failing = {};
  await recover();
  expect(host.acquired).toBeNull();
  expect(outcomes()).toEqual(['UPGRADE ROLLED_BACK']);
});

it('writes a result that it could only report, once it can', async () => {
  const blocker = join(folder, 'attempts/.a.1.json.hoodcloud-tmp');
  const { send, recover } = await agent(async (point) => point === 'after:install_artifact' && mkdir(blocker));
  await send(Operation.UPGRADE);
  const onDisk = () => AttemptStore.look(folder, () => undefined).load('a.1');
  expect(await onDisk()).toMatchObject({ outcome: null });
  await rm(blocker, { recursive: true });
  await recover();
  expect(await onDisk()).toMatchObject({ outcome: 'rolled_back' });
});
