import { mkdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import { CONTROL_LEGAL_IN, ROLLOUT_CONTROLS } from '@hoodcloud/domain/state/rollout-control';
import { ROLLOUT_STATUSES } from '@hoodcloud/domain/state/rollout-status';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type ManifestFields, manifestFor, writeChain, writeManifest } from './stack/chain-folder.ts';
import { ControlOrders } from './stack/control-orders.ts';
import { ROLES } from './stack/control-plane.ts';
import { Stack } from './stack/stack.ts';
import { OwnStores } from './stack/stores.ts';
import type { TinyHost } from './stack/tiny-host.ts';
import { tinyRelease } from './stack/tiny-release.ts';

const OLD = tinyRelease('v1');
const NEW = tinyRelease('v2');
const ONE_BY_ONE = ['--strategy', 'rolling', '--batch-size', '1'];
const MAY_FAIL = ['--threshold', '1'];

let stores: OwnStores;
let stack: Stack;
let orders: ControlOrders;

beforeAll(async () => {
  stores = await OwnStores.start();
  stack = await Stack.open(stores);
  orders = new ControlOrders(stack);
}, 600_000);
afterAll(() => stack?.dispose());

/** A chain with two hosts whose nodes stop only when the test allows it. */
class Scene {
  readonly chain: string;
  hosts: TinyHost[] = [];

  constructor(chain: string) {
    this.chain = chain;
  }

  static async open(chain: string): Promise<Scene> {
    const scene = new Scene(chain);
    writeChain(stack.plane.configDir, chain, { known: [OLD], budgets: { stop_seconds: 600 } });
    scene.hosts = await stack.fleet(chain, 2, OLD);
    for (const host of scene.hosts) host.stopSlowly();
    return scene;
  }

  /** @param failing how many downloads are answered with 404 first */
  offer(failing = 0, fields: ManifestFields = {}, release = NEW): string {
    const missing = Array.from({ length: failing }, () => ({ kind: 'status', status: 404 }) as const);
    const url = stack.artifacts.publish(`${this.chain}/${release.version}`, release.content, ...missing, {
      kind: 'serve',
    });
    return writeManifest(stack.plane.configDir, manifestFor(this.chain, release, url, fields));
  }

  create(upgrade: string, ...flags: string[]): Promise<string> {
    return stack.create(this.chain, upgrade, ...(flags.includes('--strategy') ? flags : [...ONE_BY_ONE, ...flags]));
  }

  hostOf({ node_name }: RolloutNodeView): TinyHost {
    const host = this.hosts.find(({ name }) => name === node_name);
    if (!host) throw new Error(`no host ${node_name}`);
    return host;
  }

  /** The node of the rollout that is stopping. */
  closing(id: string): Promise<RolloutNodeView> {
    return until('a node to be stopping', async () =>
      (await stack.nodesOf(id)).find((row) => this.hostOf(row).isClosing()),
    );
  }

  node(id: string, wanted: (row: RolloutNodeView) => boolean, what: string): Promise<RolloutNodeView> {
    return until(`a node that is ${what}`, async () => (await stack.nodesOf(id)).find(wanted));
  }

  /** From now on every node stops at once. */
  stopFreely(): void {
    for (const host of this.hosts) host.stopAtLast();
  }

  runs(): string[] {
    return this.hosts.map((host) => host.journal('starts').at(-1) ?? '');
  }
}

const named = ({ node_name, node_id }: RolloutNodeView) => ({ name: node_name, id: node_id });
const has = (status: RolloutNodeView['status']) => (row: RolloutNodeView) => row.status === status;

describe.concurrent('controls sent through hoodctl', () => {
  it('force, start, pause, resume, skip and rollback, from pending to rolled_back', async () => {
    const scene = await Scene.open('steady');
    const id = await scene.create(scene.offer());
    const [anyHost] = scene.hosts;
    const any = { name: anyHost?.name ?? '', id: (await anyHost?.view())?.id ?? '' };
    await orders.probe(id, any);
    await orders.order(id, 'force');
    await orders.order(id, 'start');
    const first = await scene.closing(id);
    await orders.probe(id, named(first));
    await orders.order(id, 'pause');
    await orders.order(id, 'resume');
    await orders.order(id, 'pause');
    scene.hostOf(first).stopAtLast();
    await stack.untilStatus(id, 'paused');
    const second = await scene.node(id, has('pending'), 'pending');
    await orders.probe(id, named(second));
    await orders.order(id, 'force');
    await orders.order(id, 'skip', second.node_name);
    await orders.order(id, 'resume');
    await stack.untilStatus(id, 'completed');
    await orders.probe(id, named(second));
    await orders.order(id, 'rollback');
    await stack.untilStatus(id, 'rolled_back');
    await orders.probe(id, named(second));
    await orders.probe(id, named(first));
    expect(scene.runs()).toEqual(['v1 runs', 'v1 runs']);
    expect(scene.hostOf(second).journal('stops')).toEqual([]);
  });

  it('retry, skip, force and rollback while it runs', async () => {
    const scene = await Scene.open('running');
    const id = await scene.create(scene.offer(1), ...MAY_FAIL);
    await orders.order(id, 'start');
    const failed = await scene.node(id, has('rolled_back'), 'rolled back');
    await scene.closing(id);
    await orders.order(id, 'force');
    await orders.order(id, 'retry', failed.node_name);
    await until('the retried node to be stopping', async () => scene.hostOf(failed).isClosing());
    scene.hostOf(failed).stopAtLast();
    await scene.node(id, ({ node_id, status }) => node_id === failed.node_id && status === 'succeeded', 'succeeded');
    await orders.probe(id, named(failed));
    await orders.order(id, 'rollback');
    scene.stopFreely();
    await stack.untilStatus(id, 'rolled_back');
    expect(scene.runs()).toEqual(['v1 runs', 'v1 runs']);
  });

  it('skip while it runs, retry and rollback while it is paused by its threshold', async () => {
    const scene = await Scene.open('paused');
    scene.stopFreely();
    const id = await scene.create(scene.offer(1), '--threshold', '0');
    await orders.order(id, 'start');
    await stack.untilStatus(id, 'paused');
    const failed = await scene.node(id, has('rolled_back'), 'rolled back');
    await orders.probe(id, named(failed));
    await orders.order(id, 'retry', failed.node_name);
    await scene.node(id, has('succeeded'), 'succeeded');
    await orders.order(id, 'rollback');
    await stack.untilStatus(id, 'rolled_back');
    expect(scene.runs()).toEqual(['v1 runs', 'v1 runs']);
  });

  it('retry after it completed with a failure, and again after its rollback failed', async () => {
    const scene = await Scene.open('ended');
    scene.stopFreely();
    const id = await scene.create(scene.offer(1), ...MAY_FAIL);
    await orders.order(id, 'start');
    await stack.untilStatus(id, 'completed');
    const failed = await scene.node(id, has('rolled_back'), 'rolled back');
    await orders.probe(id, named(failed));
    await orders.order(id, 'retry', failed.node_name);
    await scene.node(id, ({ node_id, status }) => node_id === failed.node_id && status === 'succeeded', 'succeeded');
    const backups = join(scene.hostOf(failed).dataDir, '.upgrade-backup');
    renameSync(backups, `${backups}.away`);
    await orders.order(id, 'rollback');
    // It pauses if the other node has yet to be rolled back.
    if ((await stack.untilStatus(id, 'paused', 'failed')).status === 'paused') await orders.order(id, 'resume');
    await stack.untilStatus(id, 'failed');
    await orders.probe(id, named(failed));
    mkdirSync(backups, { recursive: true });
    renameSync(backups, `${backups}.made-by-the-failed-try`);
    renameSync(`${backups}.away`, backups);
    await orders.order(id, 'retry', failed.node_name);
    await scene.node(
      id,
      ({ node_id, status }) => node_id === failed.node_id && status === 'rolled_back',
      'rolled_back',
    );
    expect(scene.runs()).toEqual(['v1 runs', 'v1 runs']);
  });

  it('cancel while it is pending, running and paused, and rollback after it', async () => {
    const scene = await Scene.open('canceled');
    const upgrade = scene.offer();
    const pending = await scene.create(upgrade);
    await orders.order(pending, 'cancel');
    await stack.untilStatus(pending, 'canceled');

    const paused = await scene.create(upgrade);
    await orders.order(paused, 'start');
    const stopping = await scene.closing(paused);
    await orders.order(paused, 'skip', (await scene.node(paused, has('pending'), 'pending')).node_name);
    await orders.order(paused, 'pause');
    scene.hostOf(stopping).stopAtLast();
    await stack.untilStatus(paused, 'paused', 'completed');
    if ((await stack.rollout(paused)).status === 'paused') await orders.order(paused, 'cancel');
    await orders.probe(paused, named(stopping));

    const running = await scene.create(upgrade);
    await orders.order(running, 'start');
    const other = await scene.closing(running);
    await orders.order(running, 'cancel');
    const whileCanceling = await orders.probe(running, named(other));
    expect(whileCanceling.filter(({ taken }) => taken).map(({ control }) => control)).toEqual(['cancel']);
    scene.stopFreely();
    await stack.untilStatus(running, 'canceled');
    await orders.probe(running, named(other));
    await orders.order(running, 'rollback');
    await stack.untilStatus(running, 'rolled_back');
  });
});

describe('a breaking migration', () => {
  const BREAKING = { state_compatibility: { migration_type: 'breaking' }, recovery_plan: 'Restore the snapshot.' };
  const FLAGS = ['--strategy', 'canary', '--canary-size', '1', '--acknowledge-state-risk'];
  let scene: Scene;
  beforeAll(async () => {
    scene = await Scene.open('breaking');
  }, 600_000);

  it('waits for its approval through a crash of every role, Temporal and Postgres', async () => {
    const id = await scene.create(scene.offer(0, BREAKING), ...FLAGS);
    await orders.order(id, 'start');
    const canary = await scene.closing(id);
    const early = await orders.probe(id, named(canary));
    expect(early.find(({ control }) => control === 'approve_canary')).toMatchObject({ code: 'canary_not_ended' });
    scene.stopFreely();
    await untilApprovalIsWanted(id);

    await stack.plane.killRoles(...ROLES);
    await stores.killTemporal();
    await stores.postgres.kill();
    await stores.postgres.start();
    await stores.startTemporal();
    await stack.plane.startRoles(...ROLES);

    await until('both agents to be connected again', async () => {
      const nodes = await Promise.all(scene.hosts.map((host) => host.view()));
      return nodes.every(({ online }) => online);
    });
    await untilApprovalIsWanted(id);
    const waiting = await scene.node(id, has('pending'), 'pending');
    expect(scene.hostOf(waiting).journal('stops')).toEqual([]);
    await orders.order(id, 'approve_canary');
    await stack.untilStatus(id, 'completed');
    expect(scene.runs()).toEqual(['v2 runs', 'v2 runs']);
  });

  it('accepts its approval while paused, and continues when resumed', async () => {
    const id = await scene.create(scene.offer(0, BREAKING, tinyRelease('v3')), ...FLAGS);
    await orders.order(id, 'start');
    await untilApprovalIsWanted(id);
    await orders.order(id, 'pause');
    await stack.untilStatus(id, 'paused');
    await orders.order(id, 'approve_canary');
    await orders.order(id, 'resume');
    await stack.untilStatus(id, 'completed');
    expect(scene.runs()).toEqual(['v3 runs', 'v3 runs']);
  });

  function untilApprovalIsWanted(id: string): Promise<unknown> {
    return until('the rollout to wait for its approval', async () => {
      const { waiting } = await stack.rollout(id);
      return waiting?.reasons.some(({ code }) => code === 'waiting_for_approval');
    });
  }
});

/** Allowed by the table but unreachable through hoodctl. request-control.db.test.ts covers them. */
const ONLY_ON_ROWS = [
  'skip when pending', // a pending rollout has no nodes yet
  'rollback when failed', // a failed rollback leaves no succeeded node
  'retry when rolled_back', // its nodes are already back
];

it('every control was tried in every status: accepted where it is allowed, rejected with 409 elsewhere', () => {
  const cells = ROLLOUT_CONTROLS.flatMap((control) => ROLLOUT_STATUSES.map((status) => ({ control, status })));
  const wrong = cells.flatMap(({ control, status }) => {
    const seen = orders.seen.filter((one) => one.control === control && one.status === status);
    const name = `${control} when ${status}`;
    if (seen.length === 0) return [`${name}: never tried`];
    const legal = CONTROL_LEGAL_IN[control].includes(status);
    const taken = seen.some((one) => one.taken);
    return taken === legal || (legal && ONLY_ON_ROWS.includes(name)) ? [] : [`${name}: taken ${taken}`];
  });
  expect(wrong).toEqual([]);
});
