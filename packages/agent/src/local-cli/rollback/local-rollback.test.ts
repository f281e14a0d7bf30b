import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { create } from '@bufbuild/protobuf';
import {
  ArtifactKind,
  type CommandResult,
  CommandSchema,
  CommandType,
  HookPoint,
  Operation,
  Outcome,
  UpgradePayloadSchema,
} from '@hoodcloud/contracts/wire/agent-v1';
import { pino } from 'pino';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { checksumOf } from '../../host/file-hash.ts';
import { rulesFile } from '../../lifecycle/state-file.ts';
import { FakeHost } from '../../testing/fake/fake-host.ts';
import { FakeRuntime } from '../../testing/fake/fake-runtime.ts';
import { AttemptStore } from '../../upgrade/record/attempt-store.ts';
import { UpgradeHandler } from '../../upgrade/upgrade-handler.ts';
import { LocalRollback } from './local-rollback.ts';

const V1 = checksumOf('v1');
const CONFIG = '/etc/node/config.toml';
type FaultPoint = (name: string) => Promise<void>;

let folder: string;
let host: FakeHost;
let now: number;
let results: CommandResult[];

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'hoodcloud-hand-'));
  host = new FakeHost(V1);
  host.configs.set(CONFIG, 'peers = 1');
  host.wanted = true;
  host.spawn();
  now = Date.UTC(2026, 0);
  results = [];
});
afterEach(() => rm(folder, { recursive: true, force: true }));

/** A new agent or CLI process on the same host and disk. */
async function life(faultPoint: FaultPoint = async () => undefined) {
  const store = await AttemptStore.open(folder, () => undefined);
  const environment = { store, log: pino({ level: 'silent' }), faultPoint, now: () => ++now };
  const component = { binaryName: 'node', dataDir: join(folder, 'data'), runtime: new FakeRuntime(host) };
  const handler: UpgradeHandler = new UpgradeHandler(environment, [component], {
    onProgress: (_, attemptId, progress) => hand.onProgress(attemptId, progress),
    onResult: (result) => results.push(result),
  });
  const hand: LocalRollback = new LocalRollback({ store, handler, now: () => ++now });
  return { store, handler, hand };
}

/** A process that is killed at a fault point. Resolves when it gets there. */
function killedAt(point: string, work: (alive: Awaited<ReturnType<typeof life>>) => Promise<unknown>): Promise<void> {
  return new Promise((reached, failed) => {
    const faultPoint = async (name: string) => {
      if (name !== point) return;
      reached();
      await new Promise(() => undefined);
    };
    life(faultPoint).then(async (alive) => {
      await work(alive);
      failed(new Error(`${point} was never reached`));
    }, failed);
  });
}

/** A command of the control plane for attempt `id`, from version `from` to `id`'s. */
function command(id: string, operation = Operation.UPGRADE, content: string | null = `peers = ${id}`) {
  const checksum = host.publish(`https://releases/${id}`, id, host.behaviours.get(checksumOf(id)) ?? 'runs');
  return create(CommandSchema, {
    commandId: `${operation}-${id}`,
    type: CommandType.UPGRADE,
    expiresInMs: 60_000,
    upgrade: {
      attemptId: `attempt-${id}`,
      operation,
      binaryName: 'node',
      sourceVersion: `before-${id}`,
      targetVersion: id,
      artifact: { kind: ArtifactKind.FILE, url: `https://releases/${id}`, checksum },
      configFiles: content === null ? [] : [{ path: CONFIG, content: Buffer.from(content) }],
    },
  });
}

async function upgraded(id: string, hooks: object[] = []): Promise<void> {
  const { handler } = await life();
  const sent = command(id);
  await handler.handle({
    ...sent,
    upgrade: create(UpgradePayloadSchema, { ...sent.upgrade, $typeName: undefined, hooks }),
  });
  expect(results.at(-1)?.outcome).toBe(Outcome.COMPLETED);
  await backupsOnDisk();
  host.downloads.clear(); // from here on there is no network
}

/** The fake keeps its backups in memory, but the search for a backup lists real directories. */
async function backupsOnDisk(): Promise<void> {
  for (const dir of host.backups.keys()) await mkdir(dir, { recursive: true });
}

async function rollBack(attemptId: string | null = null): Promise<CommandResult> {
  const { hand } = await life();
  const { kind, attempt_id } = await hand.preview('node', attemptId);
  return hand.rollBack('node', { kind, attemptId: attempt_id, named: attemptId !== null }, () => undefined);
}

const running = () => [host.process?.checksum, host.process?.configs];
const asV1 = [V1, `${CONFIG}=peers = 1`];

describe('a manual rollback', () => {
  it('restores binary and configs from the local backup, without a network', async () => {
    await upgraded('v2');
    const result = await rollBack();
    expect(result).toMatchObject({ outcome: Outcome.COMPLETED, runningChecksum: V1 });
    expect(running()).toEqual(asV1);
  });

  it('previews its steps without changing anything', async () => {
    await upgraded('v2');
    const { hand } = await life();
    const before = [...host.journal];
    expect(await hand.preview('node', null)).toMatchObject({
      kind: 'go_back',
      attempt_id: 'attempt-v2',
      from: { version: 'v2' },
      to: { version: 'before-v2', checksum: V1 },
      steps: expect.arrayContaining([`restore ${CONFIG}, or remove it if it did not exist`]),
    });
    expect(host.journal).toEqual(before);
  });

  it('says that it cannot be undone if the running binary was replaced by hand', async () => {
    await upgraded('v2');
    const backUp = async () => (await (await life()).hand.preview('node', null)).steps[0];
    expect(await backUp()).toContain('can be undone');
    host.installed = V1;
    expect(await backUp()).toContain('cannot return to the running release');
  });

  it('reports its progress', async () => {
    await upgraded('v2');
    const { hand } = await life();
    const seen: string[] = [];
    await hand.rollBack('node', { kind: 'go_back', attemptId: 'attempt-v2', named: false }, (p) => seen.push(p.action));
    expect([...new Set(seen)].slice(-2)).toEqual(['reload_daemon', 'start_node']);
  });

  it('does not reinstall the newer version when run twice', async () => {
    await upgraded('v2');
    const { attemptId } = await rollBack();
    await expect(rollBack()).rejects.toMatchObject({ code: 'rolled_back_already' });
    expect(running()).toEqual(asV1);
    await backupsOnDisk();
    await rollBack(attemptId); // naming the rollback undoes it
    expect(host.process?.checksum).toBe(checksumOf('v2'));
  });

  it.each([
    ['names the attempt', { undoesAttemptId: 'attempt-v2' }],
    ['only restores its configs', { configFiles: [{ path: CONFIG, restoreAttemptId: 'attempt-v2' }] }],
  ])('does not reinstall the newer version after a fleet rollback that %s', async (_, fields) => {
    await upgraded('v2');
    const back = command('v1', Operation.UPGRADE, null);
    const { undoesAttemptId, configFiles } = create(UpgradePayloadSchema, fields);
    await (await life()).handler.handle({ ...back, upgrade: { ...back.upgrade, undoesAttemptId, configFiles } });
    await backupsOnDisk();
    await expect(rollBack()).rejects.toMatchObject({ code: 'rolled_back_already' });
    expect(host.process?.checksum).toBe(V1);
    await rollBack('attempt-v1');
    expect(host.process?.checksum).toBe(checksumOf('v2'));
  });

  it('rolls back several attempts to before the named one, configs included', async () => {
    await upgraded('v2');
    await upgraded('v3');
    expect(await rollBack('attempt-v2')).toMatchObject({ outcome: Outcome.COMPLETED });
    expect(running()).toEqual(asV1);
  });

  it('is undone automatically when the old version no longer stays up', async () => {
    await upgraded('v2');
    host.behaviours.set(V1, 'crashes');
    expect(await rollBack()).toMatchObject({ outcome: Outcome.ROLLED_BACK, errorCode: 'start_failed' });
    expect(host.process?.checksum).toBe(checksumOf('v2'));
  });

  it('is refused before anything is stopped when the backup is damaged', async () => {
    await upgraded('v2');
    for (const [dir, backup] of host.backups) host.backups.set(dir, { ...backup, damaged: true });
    const before = [...host.journal];
    await expect(rollBack()).rejects.toMatchObject({ code: 'backup_gone' });
    expect(host.journal).toEqual(before);
  });

  it.each([
    ['before-undo', null],
    ['before:install_artifact', 'v1'],
    ['after:start_node', 'v1'],
  ])('killed at %s is finished by the next start of the agent, however late', async (point, version) => {
    await upgraded('v2');
    if (version === null) host.behaviours.set(V1, 'crashes');
    const agreed = { kind: 'go_back', attemptId: 'attempt-v2', named: false } as const;
    await killedAt(point, ({ hand }) => hand.rollBack('node', agreed, () => undefined));
    now += 30 * 86_400_000;
    await (await life()).handler.resume();
    await expect.poll(() => results.length, { timeout: 30_000 }).toBe(2);
    expect(host.process?.checksum).toBe(version === null ? checksumOf('v2') : V1);
  });

  it('killed in the middle is finished by the same command too', async () => {
    await upgraded('v2');
    const agreed = { kind: 'go_back', attemptId: 'attempt-v2', named: false } as const;
    await killedAt('before:write_configs', ({ hand }) => hand.rollBack('node', agreed, () => undefined));
    expect(await rollBack()).toMatchObject({ outcome: Outcome.COMPLETED });
    expect(running()).toEqual(asV1);
  });
});

describe('the hooks of a manual rollback', () => {
  const hook = (name: string, point = HookPoint.AFTER_INSTALL) => ({
    name,
    point,
    command: ['{binary}', name, 'up'],
    undo: ['{binary}', name, 'down'],
    timeoutMs: 5_000,
  });
  const ran = () => host.journal.flatMap((line) => (line.startsWith('hook ') && line.match(/\w+ (?:up|down)/)) || []);
  const steps = async (id: string | null) => (await (await life()).hand.preview('node', id)).steps.join('\n');

  it('undo those that ran, in reverse and as the preview says', async () => {
    const unconfirmed = hook('announce', HookPoint.AFTER_HEALTH);
    await upgraded('v2', [
      hook('export', HookPoint.BEFORE_STOP),
      hook('db'),
      { ...hook('prune'), undo: [] },
      unconfirmed,
    ]);
    expect(await steps(null)).toMatch(/stop .*db down.*restore node.*export down.*start .*changes of the hook prune/s);
    expect(await rollBack()).toMatchObject({ outcome: Outcome.COMPLETED });
    expect(ran().slice(3)).toEqual(['db down', 'export down']);
  });

  it('migrate again when the rollback is itself rolled back', async () => {
    await upgraded('v2', [hook('db')]);
    const { attemptId } = await rollBack();
    await backupsOnDisk();
    await rollBack(attemptId);
    await rollBack('attempt-v2');
    expect(ran()).toEqual(['db up', 'db down', 'db up', 'db down']);
  });

  it('undo several upgrades one at a time, and say what a single jump leaves', async () => {
    await upgraded('v2', [hook('two')]);
    await upgraded('v3', [hook('three')]);
    expect(await steps('attempt-v2')).toMatch(/three down.*changes of the hook two/s);
    await rollBack();
    await rollBack('attempt-v2');
    expect(ran()).toEqual(['two up', 'three up', 'three down', 'two down']);
  });
});

describe('an attempt that a dead agent left open', () => {
  it('is undone, and the command of the control plane is answered with it', async () => {
    await killedAt('before:start_node', ({ handler }) => handler.handle(command('v2')));
    expect(host.process).toBeNull();
    await rollBack();
    expect(results.at(-1)).toMatchObject({
      commandId: `${Operation.UPGRADE}-v2`,
      outcome: Outcome.ROLLED_BACK,
      errorCode: 'rolled_back_by_hand',
    });
    expect(running()).toEqual(asV1);
  });

  it('is not touched while the agent is working on it', async () => {
    let proceed: () => void = () => undefined;
    const stopped = new Promise<void>((resolve) => {
      proceed = resolve;
    });
    const { handler, hand } = await life((name) => (name === 'before:stop_node' ? stopped : Promise.resolve()));
    const upgrading = handler.handle(command('v2'));
    await expect
      .poll(() => hand.preview('node', null).catch(({ code }) => code), { timeout: 30_000 })
      .toBe('attempt_under_way');
    proceed();
    await upgrading;
    expect(host.process?.checksum).toBe(checksumOf('v2'));
  });

  it('whose undo had failed is undone once more', async () => {
    const fails = new Map<string, unknown>();
    await killedAt('before-undo:install_artifact', ({ handler }) => {
      host.behaviours.set(checksumOf('v2'), 'crashes');
      return handler.handle(command('v2'));
    });
    for (const [dir, backup] of host.backups) fails.set(dir, host.backups.set(dir, { ...backup, damaged: true }));
    await (await life()).handler.resume();
    await expect.poll(() => results.at(-1)?.outcome, { timeout: 30_000 }).toBe(Outcome.FAILED_ROLLBACK);
    for (const [dir, backup] of host.backups) host.backups.set(dir, { ...backup, damaged: false });
    expect(await rollBack()).toMatchObject({ outcome: Outcome.ROLLED_BACK });
    expect(running()).toEqual(asV1);
  });
});

describe('the control plane, when it is back', () => {
  it('gets "rolled back" for its COMPENSATE of what was rolled back manually', async () => {
    await upgraded('v2');
    await rollBack();
    const starts = host.journal.filter((line) => line.startsWith('start')).length;
    await (await life()).handler.handle(command('v2', Operation.COMPENSATE));
    expect(results.at(-1)).toMatchObject({ outcome: Outcome.ROLLED_BACK, runningChecksum: V1 });
    expect(results.at(-1)?.errorMessage).toContain('an operator rolled it back on the host');
    expect(host.journal.filter((line) => line.startsWith('start'))).toHaveLength(starts);
  });

  it('learns which attempt was undone, and its own rollback of that attempt touches nothing', async () => {
    await upgraded('v2');
    const local = await rollBack();
    const before = [...host.journal];
    const back = command('v1', Operation.UPGRADE, null);
    const { configFiles } = create(UpgradePayloadSchema, {
      configFiles: [{ path: CONFIG, restoreAttemptId: 'attempt-v2' }],
    });
    const { handler } = await life();
    await handler.handle({ ...back, upgrade: { ...back.upgrade, configFiles, undoesAttemptId: 'attempt-v2' } });
    expect(host.journal).toEqual(before);
    expect(results.at(-1)).toMatchObject({ outcome: Outcome.COMPLETED, runningChecksum: V1 });
    await handler.handle(command('v1', Operation.CONFIRM, null));
    expect(results.at(-1)).toMatchObject({ outcome: Outcome.COMPLETED });
    expect(local.locallyUndoneAttemptId).toBe('attempt-v2');
  });

  it('gets no drift report for a config that the rollback restored', async () => {
    await upgraded('v2');
    await rollBack();
    const next = command('v3');
    if (next.upgrade?.configFiles[0]) next.upgrade.configFiles[0].lastWrittenChecksum = checksumOf('peers = v2');
    await (await life()).handler.handle(next);
    expect(results.at(-1)).toMatchObject({ outcome: Outcome.COMPLETED });
    host.configs.set(CONFIG, 'edited');
    const after = command('v4');
    if (after.upgrade?.configFiles[0]) after.upgrade.configFiles[0].lastWrittenChecksum = checksumOf('peers = v3');
    await (await life()).handler.handle(after);
    expect(results.at(-1)).toMatchObject({ errorCode: 'config_drift' });
  });
});

it('refuses in the preview to restart a running node whose key another node has loaded', async () => {
  await upgraded('v2');
  await rulesFile(folder).write({
    validator: true,
    bans: [{ binaryName: 'node', holder: 'standby', holderRuns: true }],
  });
  const { hand } = await life();
  await expect(hand.preview('node', null)).rejects.toMatchObject({ code: 'duplicate_key' });
  host.process = null;
  host.wanted = false;
  expect((await hand.preview('node', null)).steps.at(-1)).toMatch(/^leave .* stopped, because standby/);
});
