import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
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
  UpgradePayloadSchema,
} from '@hoodcloud/contracts/wire/agent-v1';
import { pino } from 'pino';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { checksumOf } from '../../host/file-hash.ts';
import { FakeHost } from '../../testing/fake/fake-host.ts';
import { FakeRuntime } from '../../testing/fake/fake-runtime.ts';
import type { Fields } from '../../testing/upgrade/config-agent.ts';
import { reserveOf } from '../attempt/rollback-reserve.ts';
import { checkUpgrade } from '../preflight/check-upgrade.ts';
import { AttemptStore } from '../record/attempt-store.ts';
import { UpgradeHandler } from '../upgrade-handler.ts';
import { StagedCommands } from './staged-commands.ts';
import { Staging } from './staging.ts';

const URL = 'https://releases/new';
const CONFIG = '/etc/node.toml';
const ARMED = { activation: { height: 500n }, configFiles: [{ path: CONFIG, content: Buffer.from('new') }] };
const SLOW = ['backupState', 'verifyArtifact'];

let folder: string;
let host: FakeHost;
let target: string;
let calls: string[];
let last: CommandResult | undefined;
let later: number;
let failing: string | null;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'hoodcloud-prepared-'));
  host = new FakeHost(checksumOf('old binary'));
  host.configs.set(CONFIG, 'old');
  host.wanted = true;
  host.spawn();
  target = host.publish(URL, 'new binary');
  [calls, later, failing] = [[], 0, null];
});
afterEach(() => rm(folder, { recursive: true, force: true }));

/** A new agent process on the same host and disk. */
async function agent(adapter = {}) {
  const store = await AttemptStore.open(folder, () => undefined);
  const now = () => Date.now() + later;
  const environment = { store, log: pino({ level: 'silent' }), faultPoint: async () => undefined, now };
  const runtime = new FakeRuntime(host, (method) => {
    calls.push(method);
    if (method !== failing) return;
    later += 30_000; // a swap repeats a failed step for 90 s
    throw new Error(`${method} fails`);
  });
  const component = {
    binaryName: 'node',
    dataDir: join(folder, 'data'),
    runtime: Object.assign(runtime, adapter),
  };
  const onResult = (result: CommandResult) => {
    last = result;
  };
  const orders = await StagedCommands.open(folder);
  const reports = { onProgress: () => undefined, onResult };
  const handler = new UpgradeHandler(
    environment,
    [component],
    reports,
    new Staging(environment, orders, reports.onProgress),
  );
  const staged = async () => (await orders.of('node')) ?? expect.fail('nothing is staged');
  return {
    handler,
    orders,
    plan: (upgrade: Fields) =>
      checkUpgrade(environment, component, create(UpgradePayloadSchema, upgrade), AbortSignal.timeout(20_000)),
    reserve: reserveOf(store, component),
    send: (operation: Operation, fields: Fields = {}) => {
      const artifact = { kind: ArtifactKind.FILE, url: URL, checksum: target };
      const upgrade = { attemptId: 'first', operation, binaryName: 'node', artifact, ...fields };
      return handler.handle(
        create(CommandSchema, {
          commandId: `${calls.length}`,
          type: CommandType.UPGRADE,
          expiresInMs: 60_000,
          upgrade,
        }),
      );
    },
    prepare: async () => handler.prepareSwap('node', await staged()),
    swap: async () => {
      calls.length = 0;
      await handler.activate(await staged());
    },
  };
}

async function prepared() {
  const one = await agent();
  await one.send(Operation.STAGE, ARMED);
  await one.prepare();
  return one;
}

const count = (method: string) => calls.filter((call) => call === method).length;
const backupDir = () => join(folder, 'data/.upgrade-backup/first');

describe('a swap that was prepared', () => {
  test('goes straight to the stop, and reports every step', async () => {
    const { swap, prepare } = await prepared();
    await prepare();
    expect([count('backupState'), count('expectStop true'), count('stop')]).toEqual([1, 1, 0]);
    await swap();
    expect(last).toMatchObject({ outcome: Outcome.COMPLETED, runningChecksum: target });
    expect(last?.steps).toHaveLength(8);
    expect(SLOW.map(count)).toEqual([0, 0]);
    expect(existsSync(join(backupDir(), 'prepared'))).toBe(false);
  });

  test('leaves the node alone if a second instance has started since', async () => {
    const { swap } = await prepared();
    failing = 'requireReady';
    await swap();
    expect(last).toMatchObject({ outcome: Outcome.ROLLED_BACK, failedAction: 'stop_node' });
    expect(['hold', 'stop', 'start'].map(count)).toEqual([0, 0, 0]);
  });

  test('is rolled back from its backup, which the end of the preparation leaves alone', async () => {
    const { swap, send, handler, reserve } = await prepared();
    await swap();
    await handler.prepareSwap('node', null);
    expect(await reserve.owner()).toBe('first');
    await send(Operation.COMPENSATE);
    expect(last).toMatchObject({ outcome: Outcome.ROLLED_BACK, runningChecksum: checksumOf('old binary') });
    expect(host.configs.get(CONFIG)).toBe('old');
  });

  test.each(['the swap', 'a restarted agent', 'an UPGRADE command'])(
    'keeps a config edit that was made since, if %s comes next',
    async (next) => {
      const first = await prepared();
      host.configs.set(CONFIG, 'edited');
      host.behaviours.set(target, 'crashes');
      if (next === 'an UPGRADE command') await first.send(Operation.UPGRADE, { configFiles: ARMED.configFiles });
      else await (next === 'the swap' ? first : await agent()).swap();
      expect(last).toMatchObject({ outcome: Outcome.ROLLED_BACK, errorCode: 'start_failed' });
      expect(host.configs.get(CONFIG)).toBe('edited');
    },
  );

  test('is prepared again after a change, but not for ever', async () => {
    const { prepare } = await prepared();
    for (const edit of 'abcde') {
      host.configs.set(CONFIG, edit);
      await prepare();
    }
    expect(count('backupState')).toBe(3);
  });

  test.each([
    ['unstaged', Operation.UNSTAGE],
    ['disarmed', Operation.STAGE],
  ])('leaves nothing behind when it is %s', async (_, operation) => {
    const { send, reserve } = await prepared();
    await send(operation);
    expect([host.backups.size, existsSync(backupDir()), await reserve.owner()]).toEqual([0, false, null]);
    expect(calls).toContain('expectStop false');
  });
});

test('a preparation that fails keeps the download, and the swap does every step itself', async () => {
  const { send, prepare, swap } = await agent();
  await send(Operation.STAGE, ARMED);
  failing = 'verifyArtifact';
  await prepare();
  expect([host.acquired, host.backups.size]).toEqual([target, 0]);
  failing = null;
  await swap();
  expect(last).toMatchObject({ outcome: Outcome.COMPLETED });
  expect(SLOW.map(count)).toEqual([1, 1]);
});

test('a preparation leaves the reserve to an earlier upgrade that is not confirmed', async () => {
  const { send, prepare, reserve } = await agent();
  await send(Operation.UPGRADE, { attemptId: 'earlier' });
  target = host.publish(URL, 'newer binary');
  await send(Operation.STAGE, ARMED);
  await prepare();
  expect(await reserve.owner()).toBe('earlier');
});

describe('a prefetch', () => {
  test('saves the upgrade its download, also after a restart of the agent', async () => {
    await (await agent()).send(Operation.STAGE, { prefetch: true });
    host.downloads.clear();
    const { send, orders } = await agent();
    await send(Operation.UPGRADE);
    expect(last).toMatchObject({ outcome: Outcome.COMPLETED, runningChecksum: target });
    expect(await orders.list()).toEqual([]);
  });

  test('never replaces a staged upgrade', async () => {
    const { send, swap } = await prepared();
    await send(Operation.STAGE, { attemptId: 'other', prefetch: true });
    expect(last).toMatchObject({ outcome: Outcome.REFUSED, errorCode: 'already_staged' });
    await swap();
    expect([last?.outcome, count('backupState')]).toEqual([Outcome.COMPLETED, 0]);
  });

  test('is discarded after six hours, unlike a staged upgrade', async () => {
    const { send, handler } = await agent();
    const acquiredAfter = async (hours: number) => {
      later += hours * 3_600_000;
      await handler.expirePrefetch('node');
      return host.acquired;
    };
    await send(Operation.STAGE, { prefetch: true });
    expect([await acquiredAfter(5), await acquiredAfter(1)]).toEqual([target, null]);
    await send(Operation.STAGE);
    expect(await acquiredAfter(100)).toBe(target);
  });
});

test.each([
  ['staging', Operation.STAGE, ARMED, ''],
  ['an upgrade', Operation.UPGRADE, {}, 'verify_artifact'],
  ['the stop at a fork', Operation.UPGRADE, { fork: { height: 500n } }, 'stop_node'],
] as const)('too little space for the migration refuses %s', async (_, operation, fields, failedAction) => {
  await (await agent()).send(operation, { ...fields, freeBytes: 10n ** 15n });
  expect(last).toMatchObject({
    errorCode: 'disk_full',
    failedAction,
    errorMessage: expect.stringContaining('needs 1000000 GB'),
  });
  expect(count('stop')).toBe(0);
});

test('the agent’s own volume is not measured for the migration of a pod, and the plan says so', async () => {
  const { plan, send } = await agent({ isDataRemote: true });
  const freeBytes = 10n ** 15n;
  const artifact = { kind: ArtifactKind.FILE, url: URL, checksum: target };
  const upgrade = { attemptId: 'plan', operation: Operation.UPGRADE, binaryName: 'node', artifact, freeBytes };
  expect(await plan(upgrade)).toMatchObject({
    refusals: [],
    notes: [expect.stringMatching(/needs 1000000 GB .* cannot measure/)],
  });
  await send(Operation.UPGRADE, { freeBytes });
  expect(last?.outcome).toBe(Outcome.COMPLETED);
});
