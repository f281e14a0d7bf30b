import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { create } from '@bufbuild/protobuf';
import {
  ArtifactKind,
  CommandSchema,
  CommandType,
  HookPoint,
  Operation,
  Outcome,
} from '@hoodcloud/contracts/wire/agent-v1';
import { rollbackHooks } from '@hoodcloud/domain/state/vendor-hook';
import { until } from '@hoodcloud/testkit/until';
import { pino } from 'pino';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { parseAgentConfig } from '../config/agent-config.ts';
import { nodesOf } from '../config/host-nodes.ts';
import { checksumOf } from '../host/file-hash.ts';
import { LocalRollback } from '../local-cli/rollback/local-rollback.ts';
import { FakeHost } from '../testing/fake/fake-host.ts';
import { FakeRuntime } from '../testing/fake/fake-runtime.ts';
import { AttemptStore } from '../upgrade/record/attempt-store.ts';
import { StagedCommands } from '../upgrade/staging/staged-commands.ts';
import { Staging } from '../upgrade/staging/staging.ts';
import { UpgradeHandler } from '../upgrade/upgrade-handler.ts';
import { NodeRotation } from './node-rotation.ts';

vi.setConfig({ testTimeout: 60_000 });

const log = pino({ level: 'silent' });
const [OLD, NEW] = ['old', 'new'].map((content) => checksumOf(content));
const DRAINED = '503 not ready: drained for a planned stop';

let folder: string;
let port: number;
let host: FakeHost;
let other: FakeHost;
let rotation: NodeRotation;
let handler: UpgradeHandler;
let store: AttemptStore;
let clock: number;
let results: unknown[];
let notes: string[];
let failing: string;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'hoodcloud-rotation-'));
  const server = await occupy(0);
  ({ port } = server.address());
  await once(server.close(), 'close');
  [host, other] = [new FakeHost(OLD), new FakeHost(OLD)];
  for (const one of [host, other]) {
    one.wanted = true;
    one.spawn();
    one.publish('https://releases/new', 'new');
    one.publish('', 'old'); // the fake's backups are not on the disk, where a rollback looks for them
    one.configs.set('/etc/app.toml', 'halt-height = 0\n');
    one.journal.length = 0;
  }
  [clock, results, notes, failing] = [0, [], [], ''];
});
afterEach(async () => {
  await rotation?.close();
  await rm(folder, { recursive: true, force: true });
});

async function occupy(wanted: number) {
  const server = createServer().listen(wanted, '127.0.0.1');
  await once(server, 'listening');
  return server;
}

/** Starts an agent in place of the last one. Time passes only when a test moves `clock`. */
async function startAgent({ hasEndpoint = true, faultPoint = async (_: string) => undefined } = {}) {
  await rotation?.close();
  const components = Object.entries({ node: host, other }).map(([binaryName, one]) => ({
    binaryName,
    dataDir: join(folder, binaryName),
    runtime: new FakeRuntime(one, (call) => {
      if (call === failing) throw new Error('made to fail');
    }),
  }));
  const config = {
    state_dir: folder,
    ...(hasEndpoint && { readiness: { port, address: '127.0.0.1', drain_seconds: 10 } }),
  };
  rotation = await NodeRotation.open({ config, components, log, time: { now: () => clock, pollMs: 10 } });
  store = await AttemptStore.open(folder, () => undefined);
  const environment = { store, log, rotation, faultPoint, now: Date.now };
  const onProgress = (_command, _attempt, { note }) => notes.push(note);
  const staging = new Staging(environment, await StagedCommands.open(folder), onProgress);
  handler = new UpgradeHandler(environment, components, { onProgress, onResult: (one) => results.push(one) }, staging);
}

async function answer(): Promise<string> {
  const response = await fetch(`http://127.0.0.1:${port}/ready`);
  return `${response.status} ${(await response.text()).trim()}`;
}
const answers = (wanted: string) => until(wanted, async () => (await answer()) === wanted);

function heartbeat(verdict = {}): void {
  clock += 5_000;
  rotation.onVerdict({ processes: rotation.report()?.processes, reason: '', behind: false, ...verdict });
}

function catchUp(): void {
  heartbeat();
  heartbeat();
}

function send(operation: Operation, more = {}): Promise<void> {
  const artifact = { kind: ArtifactKind.FILE, url: 'https://releases/new', checksum: NEW };
  const upgrade = { attemptId: 'up', operation, binaryName: 'node', artifact, ...more };
  return handler.handle(
    create(CommandSchema, { commandId: `${results.length}`, type: CommandType.UPGRADE, expiresInMs: 600_000, upgrade }),
  );
}

/** Checks that the node is out and untouched until the last moment of the drain, then lets the work finish. */
async function expectDrain(work: Promise<unknown>): Promise<void> {
  const before = [...host.journal, ...other.journal];
  await answers(DRAINED);
  notes.length = 0;
  clock += 9_999;
  await until('the end of the drain', async () => notes.includes('draining for 1 s more'));
  expect([...host.journal, ...other.journal]).toEqual(before);
  clock += 1;
  await work;
}

const hook = (at, name, undo) => ({ name, at, command: ['/hook', name], undo: ['/hook', undo], timeoutMs: 30_000 });
const onWire = (hooks) => hooks.map((one) => ({ ...one, point: HookPoint[one.at.toUpperCase()] }));
const rollBackLocally = () =>
  new LocalRollback({ store, handler, now: Date.now }).rollBack(
    'node',
    { kind: 'go_back', attemptId: 'up' },
    () => undefined,
  );
const HALT = {
  activation: { height: 100n },
  haltConfig: { path: '/etc/app.toml', format: 'toml', keys: [{ key: 'halt-height', valueJson: '100' }] },
};

describe('a node with a readiness endpoint', () => {
  beforeEach(async () => {
    await startAgent();
    catchUp();
  });

  it.each(['node', 'other'])('is drained before %s stops, and is back once it has caught up', async (binaryName) => {
    const { processes } = rotation.report();
    const duty = { ...hook('duty', 'free', ''), askAgain: {} };
    await expectDrain(send(Operation.UPGRADE, { binaryName, hooks: onWire([duty]) }));
    expect(results.at(-1).outcome).toBe(Outcome.COMPLETED);
    await answers('503 not ready: starting');
    for (const verdict of [{ processes }, { processes }, {}, { reason: 'syncing' }, {}]) heartbeat(verdict);
    expect(await answer()).toBe('503 not ready: syncing');
    heartbeat();
    expect([await answer(), rotation.report().state]).toEqual(['200 ready', 'returning']);
    catchUp();
    expect(rotation.report().state).toBe('in');
  });

  it.each([
    ['an undo', () => send(Operation.COMPENSATE)],
    ['a local rollback', rollBackLocally],
  ])('is drained again before %s', async (_, goBack) => {
    await expectDrain(send(Operation.UPGRADE));
    await answers('503 not ready: starting');
    catchUp();
    await expectDrain(goBack());
    expect(host.process.checksum).toBe(OLD);
  });

  it('is drained for a halt height, and is reported as armed only once it is back', async () => {
    const armed = send(Operation.STAGE, HALT);
    await answers(DRAINED);
    expect(host.journal).not.toContain('stop');
    clock += 10_000;
    await answers('503 not ready: starting');
    catchUp();
    expect([await answer(), results]).toEqual(['200 ready', []]);
    catchUp();
    await armed;
    expect(results.at(-1).outcome).toBe(Outcome.COMPLETED);
  });

  it('is swapped at a fork without a wait', async () => {
    await send(Operation.UPGRADE, { fork: { height: 100n } });
    expect(host.process.checksum).toBe(NEW);
    expect(await answer()).toMatch(/^503/);
  });

  it('is ready again if the upgrade ends before the stop', async () => {
    failing = 'hook free: /hook free';
    await expectDrain(send(Operation.UPGRADE, { hooks: onWire([{ ...hook('duty', 'free', ''), askAgain: {} }]) }));
    await answers('200 ready');
  });

  it('stays ready across a restart of the agent, unless it restarted too', async () => {
    await startAgent();
    expect(await answer()).toBe('200 ready');
    await rotation.close();
    other.crash();
    await startAgent();
    expect(await answer()).toBe('503 not ready: starting');
  });

  it('stays out when the agent restarts between the drain and the stop', async () => {
    const hangsAtTheStop = (reached) => ({
      faultPoint: (name) => name === 'before:stop_node' && new Promise(() => reached()),
    });
    let arrivals = 0;
    await startAgent(hangsAtTheStop(() => arrivals++));
    void send(Operation.UPGRADE);
    await expectDrain(until('the stop', async () => arrivals === 1));
    await startAgent(hangsAtTheStop(() => arrivals++));
    expect(await answer()).toMatch(/^503/);
    await handler.resume();
    await until('the resumed stop', async () => arrivals === 2);
    catchUp();
    expect([await answer(), rotation.report().state]).toEqual([DRAINED, 'returning']);
  });

  it('leaves when two heartbeats find it behind, or when a component is down', async () => {
    const behind = { reason: '9 blocks behind', behind: true };
    for (const verdict of [{ reason: 'unhealthy' }, { reason: 'unhealthy' }, behind]) heartbeat(verdict);
    expect(await answer()).toBe('200 ready');
    heartbeat(behind);
    expect([await answer(), rotation.report().state]).toEqual(['503 not ready: 9 blocks behind', 'out']);
    other.process = null;
    await answers('503 not ready: other is not running');
  });

  it('is not stopped while its port is taken', async () => {
    await rotation.close();
    const squatter = await occupy(port);
    await startAgent();
    await send(Operation.UPGRADE);
    squatter.close();
    expect(results.at(-1).errorMessage).toMatch(/cannot be drained.*EADDRINUSE/);
    expect(host.journal).not.toContain('stop');
    await answers('200 ready');
  });
});

describe('a node with drain hooks and a migration', () => {
  const all = [
    hook('before_stop', 'out', 'in'),
    hook('after_health', 'in', 'out'),
    hook('after_install', 'up', 'down'),
  ];
  const hooks = onWire(all);
  const back = {
    attemptId: 'back',
    undoesAttemptId: 'up',
    artifact: { kind: ArtifactKind.FILE, checksum: OLD },
    hooks: onWire(rollbackHooks(all, ['rollback_hooks'])),
  };

  /** What happens on the host during the steps. The node catches up as soon as the agent waits for that. */
  async function story(...steps: (() => Promise<unknown>)[]): Promise<string> {
    host.journal.length = 0;
    rotation.onChange = () => {
      host.journal.push('synced');
      catchUp();
    };
    for (const step of steps) await step();
    const words = host.journal.map((line) => /(?<=\/hook )\w+|^(stop|start|install|restore|synced)/.exec(line)?.[0]);
    return words.filter(Boolean).join(' ');
  }
  const passes = (more) =>
    story(
      () => send(Operation.UPGRADE, more),
      () => send(Operation.CONFIRM, more),
    );

  beforeEach(() => startAgent({ hasEndpoint: false }));

  it('is out for an upgrade and for its rollback, which undoes the migration once', async () => {
    expect(await passes({ hooks })).toBe('out stop install up start synced in');
    expect(await passes(back)).toBe('out stop down install start synced in');
    expect(await passes({ ...back, attemptId: 'again' })).toBe('out stop start synced in');
  });

  it('is put back last when an upgrade is undone', async () => {
    await send(Operation.UPGRADE, { hooks });
    expect(await story(() => send(Operation.COMPENSATE))).toBe('stop down restore start synced in');
  });

  it('is taken out again if the undo of another component has put it back', async () => {
    const second = { hooks, attemptId: 'second', binaryName: 'other' };
    await story(
      () => send(Operation.UPGRADE, { hooks }),
      () => send(Operation.UPGRADE, second),
      () => send(Operation.COMPENSATE, second),
    );
    expect(await story(() => send(Operation.COMPENSATE))).toBe('out stop down restore start synced in');
  });

  it('is out for a restart that sets a halt height', async () => {
    expect(await story(() => send(Operation.STAGE, { ...HALT, hooks }))).toBe('out stop start synced in');
  });

  describe('that is still behind when its command ends', () => {
    const timesPutBack = () => host.journal.filter((line) => line.endsWith('/hook in')).length;
    async function whileBehind(operation: Operation, more = {}): Promise<void> {
      rotation.onChange = () => {
        clock += 600_000;
        heartbeat({ reason: '900 blocks behind', behind: true });
      };
      await send(operation, { hooks, ...more });
      rotation.onChange = () => undefined;
    }
    const catchesUpUntil = (isDone: () => boolean) =>
      until('the hook', async () => {
        heartbeat();
        return isDone();
      });

    beforeEach(() => send(Operation.UPGRADE, { hooks }));

    it.each(['CONFIRM', 'COMPENSATE'])(
      'stays out after %s until it has caught up, also with a new agent',
      async (name) => {
        await whileBehind(Operation[name]);
        // A drain ends only at the next look, so that no reading from before the restart puts the node back.
        await until('the next look', async () => rotation.report()?.reason === '900 blocks behind');
        expect([timesPutBack(), rotation.report()?.state]).toEqual([0, 'returning']);
        await startAgent({ hasEndpoint: false });
        await catchesUpUntil(() => rotation.report() === undefined);
        expect(timesPutBack()).toBe(1);
      },
    );

    it('is not put back by a later attempt that ends before its stop', async () => {
      await whileBehind(Operation.CONFIRM);
      failing = 'hook out: /hook out';
      await whileBehind(Operation.UPGRADE, back);
      expect([timesPutBack(), rotation.report()?.state]).toEqual([0, 'returning']);
    });

    it('is left to the health check of a later attempt', async () => {
      await whileBehind(Operation.CONFIRM);
      await send(Operation.UPGRADE, back);
      expect([timesPutBack(), rotation.report()]).toEqual([0, undefined]);
    });

    it('reports a hook that fails then, and runs it again', async () => {
      await whileBehind(Operation.CONFIRM);
      failing = 'hook in: /hook in';
      await catchesUpUntil(() => rotation.report().reason.includes('the hook in'));
      failing = '';
      await catchesUpUntil(() => rotation.report() === undefined);
    });
  });

  it('is not taken out at a fork', async () => {
    expect(await passes({ hooks, fork: { height: 100n } })).toBe('stop install up start');
  });

  it('is rolled back locally even if its balancer cannot be reached', async () => {
    await passes({ hooks });
    failing = 'hook out: /hook out';
    expect(await story(rollBackLocally)).toBe('out stop down install start synced in');
  });

  it('is migrated again if the old version does not start', async () => {
    await passes({ hooks });
    host.behaviours.set(OLD, 'crashes');
    expect(await story(() => send(Operation.UPGRADE, back))).toMatch(/ restore up start synced in$/);
  });

  it('stays stopped and out if the migration cannot be undone', async () => {
    await passes({ hooks });
    failing = 'hook up: /hook down';
    expect(await story(() => send(Operation.UPGRADE, back))).toBe('out stop down');
    expect(results.at(-1).outcome).toBe(Outcome.FAILED_ROLLBACK);
  });

  it('stays on the old version if it cannot be put back after a rollback', async () => {
    await passes({ hooks });
    failing = 'hook in: /hook in';
    await passes(back);
    expect([results.at(-1).errorCode, host.process.checksum]).toEqual(['hook_failed', OLD]);
  });
});

describe('readiness in agent.yaml', () => {
  const components = (name) => [
    { binary_name: 'node', data_dir: `/${name}`, runtime: { type: 'docker', container: `node-${name}` } },
  ];
  const node = (name, readiness) => ({ name, components: components(name), readiness });
  const parse = (more) =>
    parseAgentConfig('agent.yaml', JSON.stringify({ control_plane: { address: 'a:1' }, state_dir: '/state', ...more }));

  it('belongs to one node', () => {
    const config = parse({
      components: components('a'),
      readiness: { port: 1 },
      nodes: [node('b'), node('c', { port: 2 })],
    });
    expect(nodesOf(config).map(({ readiness }) => readiness?.port)).toEqual([1, undefined, 2]);
  });

  it.each([
    [{ nodes: [node('a', { port: 1 }), node('b', { port: 1 })] }, 'the port 1 is already used by node a'],
    [{ nodes: [node('a')], readiness: { port: 1 } }, 'move it into an entry of nodes'],
    [{ nodes: [node('a', { port: 1, address: 'a:1' })] }, 'expected an IP address'],
  ])('is refused with a reason: %#', (more, message) => {
    expect(() => parse(more)).toThrow(message);
  });
});
