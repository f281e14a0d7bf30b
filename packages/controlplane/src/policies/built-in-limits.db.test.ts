import { randomUUID } from 'node:crypto';
import { create } from '@bufbuild/protobuf';
import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import { ComponentReportSchema, RuntimeType } from '@hoodcloud/contracts/wire/agent-v1';
import { checksumOf, insertNode, insertRollout, insertRolloutNode, type NodeRow } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ChainEvaluators } from '../health/chain-evaluators.ts';
import { storeHeartbeats } from '../health/heartbeat-ingest.ts';
import { ChainFiles } from '../manifests/chain-files.ts';
import { lockLimits } from '../rollouts/attempt/reserve-start.ts';
import { chainHealth } from '../testing/health/health-fixture.ts';
import { ApiFixture } from '../testing/http/api-fixture.ts';
import { preCheckNode } from '../testing/rollouts/single-steps.ts';

let api: ApiFixture;
beforeAll(async () => {
  api = await ApiFixture.create();
});
afterAll(() => api.dispose());

/** Without `power`, the node's agent reports none. */
type Member = NodeRow & { power?: bigint; key?: string };

/** Our nodes on a chain whose validators have 100 votes. */
async function aChain(members: Record<string, Member>, absent: Record<string, bigint> = {}, profile = '') {
  const { db } = api.database;
  const chain_profile_id = `c${randomUUID().slice(0, 8)}`;
  const common = { chain_profile_id, node_type: Object.values(members)[0]?.node_type ?? 'validator' };
  await api.writeConfig(
    `${chain_profile_id}/profile.yaml`,
    `chain_profile_id: ${chain_profile_id}
node_types: [validator, sentry, full]
binaries: [{ name: cometbft }]
health: { healthy_expression: metrics.up == 1, synced_expression: metrics.up == 1, max_block_interval_seconds: 60 }
${profile}`,
  );
  const chains = new ChainFiles(() => api.configDir);
  const evaluators = new ChainEvaluators(async () => chainHealth(), api.app.log);
  const ids = new Map<string, string>();
  const report = async (name: string, signing: object) => {
    const nodeId = ids.get(name) ?? '';
    const component = create(ComponentReportSchema, {
      binaryName: 'cometbft',
      runtimeType: RuntimeType.SYSTEMD,
      active: true,
      runningChecksum: checksumOf('a'),
      metrics: [{ name: 'height', value: 5 }, { name: 'catching_up' }],
      signing: { unit: 'block', keys: { identity: members[name]?.key ?? name, count: 1 }, ...signing },
    });
    await storeHeartbeats(db, evaluators, [{ nodeId, sessionId: nodeId, components: [component], clockSkewMs: 0 }]);
  };
  for (const [name, { power, key: _key, ...row }] of Object.entries(members)) {
    const id = await insertNode(db, { name: `${chain_profile_id}-${name}`, chain_profile_id, ...row });
    ids.set(name, id);
    const agent = { gateway_id: 'g', instance_nonce: 'n', boot_id: 'b', agent_version: '1', hostname: 'h' };
    await db
      .insertInto('agent_sessions')
      .values({ id, node_id: id, ...agent, os: 'linux', arch: 'amd64' })
      .execute();
    await report(name, power === undefined ? {} : { power: { own: power, total: 100n, absent } });
  }
  return {
    id: chain_profile_id,
    report,
    lock: () => lockLimits(db, chains, [...ids.values()]),
    async halt() {
      const at = new Date(Date.now() - 120_000);
      await db
        .updateTable('nodes')
        .set({ height_grew_at: at, state: 'degraded' })
        .where('chain_profile_id', '=', chain_profile_id)
        .execute();
      await db
        .updateTable('chain_heights')
        .set({ grew_at: at })
        .where('chain_profile_id', '=', chain_profile_id)
        .execute();
    },
    /** How many of these nodes get through when all ask at the same moment. */
    async starts(...names: string[]) {
      const rolloutId = await insertRollout(db, {
        ...common,
        status: 'running',
        strategy: 'all_at_once',
        targets_resolved_at: new Date(),
      });
      const nodeIds = names.map((name) => ids.get(name) ?? '');
      for (const nodeId of nodeIds) await insertRolloutNode(db, rolloutId, nodeId, { offered_at: new Date() });
      const sources = { chains, renderConfigs: async () => new Map() };
      const answers = await Promise.all(
        nodeIds.map((nodeId) => preCheckNode(db, sources, { rolloutId, nodeId, attempt: 1 })),
      );
      return answers.filter(({ kind }) => kind === 'go').length;
    },
    async plan(request: object = {}) {
      const { body } = await api.call<RolloutPlanView>('POST', '/rollouts?dry_run=true', {
        ...common,
        binary_name: 'cometbft',
        strategy: 'all_at_once',
        source_version: 'v1',
        target_version: 'v2',
        target_binary_url: 'https://example.org/v2',
        target_binary_checksum: checksumOf('b'),
        ...request,
      });
      expect(body).toMatchObject({ violations: [] });
      return body;
    },
    async warnings() {
      return (await this.plan()).warnings.join('\n').replaceAll(`${chain_profile_id}-`, '');
    },
  };
}

const FOUR = { a: { power: 25n }, b: { power: 25n }, c: { power: 25n }, d: { power: 25n } };

describe('the quorum guard without any setting', () => {
  it('lets one of four equal validators stop', async () => {
    expect(await (await aChain(FOUR)).starts(...'abcd')).toBe(1);
  });

  it('counts the power that the chain lacks, even if the last heartbeat had no reading', async () => {
    const chain = await aChain({ a: { power: 5n } }, { foreign: 30n });
    await chain.report('a', {});
    expect(await chain.warnings()).toMatch(/0\.30 of the voting power .* is offline, so the quorum guard delays a\./);
    expect(await chain.starts('a')).toBe(0);
  });

  it('opens when that power is back', async () => {
    const chain = await aChain({ a: { power: 5n } }, { foreign: 30n });
    await chain.report('a', { power: { own: 5n, total: 100n } });
    expect(await chain.warnings()).not.toMatch(/quorum/);
    expect(await chain.starts('a')).toBe(1);
  });

  it('counts our own absent validator once', async () => {
    const chain = await aChain({ a: { power: 10n }, b: { power: 10n }, c: { power: 20n, state: 'down' } }, { c: 20n });
    expect(await chain.starts('a', 'b')).toBe(1);
  });

  it('counts a key once, and as online while only its standby is down', async () => {
    const twin = { power: 25n, key: 'a' };
    const shared = await aChain({ a: twin, b: twin });
    expect(await shared.warnings()).not.toMatch(/quorum/);
    expect(await shared.starts('a', 'b')).toBe(2);
    expect(await (await aChain({ ...FOUR, standby: { ...twin, state: 'down' } })).starts('b', 'c')).toBe(1);
  });

  it.each([[[100n]], [[50n, 50n]], [[40n, 35n, 25n]]])(
    'restarts validators with %s one by one, and the plan warns',
    async (powers) => {
      const members = Object.fromEntries(powers.map((power, index) => [`v${index}`, { power }]));
      const chain = await aChain(members);
      expect(await chain.warnings()).toMatch(/makes no blocks while .*v0/);
      expect(await chain.starts(...Object.keys(members))).toBe(1);
    },
  );

  it('lets unhealthy validators that still sign be repaired one by one', async () => {
    const ill = { power: 25n, state: 'degraded' } as const;
    expect(await (await aChain({ a: ill, b: ill, c: ill })).starts(...'abc')).toBe(1);
  });

  it('does not delay nodes whose agents report no power, and the plan names them', async () => {
    const chain = await aChain({ a: {}, b: { state: 'down' }, c: { power: 5n } });
    expect(await chain.warnings()).toMatch(/voting power of a.*b is unknown/);
    expect(await chain.starts('a', 'c')).toBe(2);
  });

  it('only warns on a chain from before it was the default', async () => {
    const chain = await aChain(FOUR);
    await api.database.db.insertInto('unguarded_chains').values({ chain_profile_id: chain.id }).execute();
    const warnings = await chain.warnings();
    expect(warnings).toMatch(/quorum guard is off.*quorum: \{\}/);
    expect(warnings).toMatch(/100 % of the voting power: the chain may halt/);
    expect(await chain.starts(...'abcd')).toBe(4);
  });
});

it.each(['', 'quorum: {}'])('a fix reaches all validators of a halted chain at once, with "%s"', async (profile) => {
  const chain = await aChain(FOUR, {}, profile);
  await chain.halt();
  expect(await chain.warnings()).not.toMatch(/quorum/);
  expect(await chain.starts(...'abcd')).toBe(4);
});

it("a stricter limit applies to our own power, and the chain's absent power to a third", async () => {
  const [small, limit] = [{ a: { power: 6n }, b: { power: 6n } }, 'quorum: { limit: 1/10 }'];
  expect(await (await aChain(small, { foreign: 12n }, limit)).starts('a', 'b')).toBe(1);
  expect(await (await aChain({ a: { power: 15n } }, { foreign: 20n }, limit)).starts('a')).toBe(0);
});

it("labels are not compared with the chain's total while some agents report no power", async () => {
  const old = { labels: { voting_power: '1' } };
  const chain = await aChain({ a: old, b: old, c: old, d: { ...old, power: 25n } }, {}, 'quorum: {}');
  expect(await chain.starts(...'abcd')).toBe(1);
});

describe('a rollout of the sentries alone', () => {
  const sentry = (state: NodeRow['state']) => ({ node_type: 'sentry', state });

  it.each(['healthy', 'degraded'] as const)('stops one of two that are %s, under a lock', async (state) => {
    const chain = await aChain({ a: sentry(state), b: sentry(state) });
    expect(await chain.starts('a', 'b')).toBe(1);
    expect(await chain.lock()).toBe('locked');
  });

  it('does not stop the only healthy one', async () => {
    expect(await (await aChain({ a: sentry('healthy'), b: sentry('degraded') })).starts('a')).toBe(0);
  });

  it('reaches both on a halted chain', async () => {
    const chain = await aChain({ a: sentry('healthy'), b: sentry('healthy') });
    await chain.halt();
    expect(await chain.starts('a', 'b')).toBe(2);
  });
});

describe('a node of another type that signs', () => {
  const SIGNING = { standing: 'active', turns: 'SSSS' };
  const standby = { node_type: 'full' };

  it('goes after the nodes that do not sign, and is not the canary', async () => {
    const chain = await aChain({ a: standby, b: { node_type: 'sentry' } });
    await chain.report('a', SIGNING);
    const { batches } = await chain.plan({ node_type: '*', strategy: 'canary' });
    expect(batches.map(({ nodes }) => nodes.map(({ node_name }) => node_name))).toEqual([
      [`${chain.id}-b`],
      [`${chain.id}-a`],
    ]);
  });

  it('counts against a budget for validators', async () => {
    const chain = await aChain({ a: standby, b: standby, c: standby });
    for (const name of ['a', 'b']) await chain.report(name, SIGNING);
    const spec = { scope: { chains: [chain.id], node_types: ['validator'] }, max_unavailable: 1 };
    await api.call('PUT', `/policies/disruption_budget/${chain.id}`, { spec });
    expect(await chain.starts('a', 'b', 'c')).toBe(2);
  });
});
