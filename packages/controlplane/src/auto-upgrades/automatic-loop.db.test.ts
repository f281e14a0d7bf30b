import type { Page } from '@hoodcloud/contracts/common/fields';
import type { IncidentView } from '@hoodcloud/contracts/http/incidents';
import type { Problem } from '@hoodcloud/contracts/http/problem';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import type { UpgradeAnnouncement } from '@hoodcloud/domain/upcoming/upgrade-announcement';
import { checksumOf, insertNode, insertPolicy, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { createApiKey } from '../auth/api-keys.ts';
import { AutomaticChain } from '../testing/automatic/automatic-chain.ts';
import { ApiFixture } from '../testing/http/api-fixture.ts';
import { RETRY_REFUSED_MS } from './automatic-loop.ts';

const HOUR = 3_600_000;
const SIGNATURES = `signatures: { policy: required, public_keys: [RW${'A'.repeat(54)}] }`;
const AT_ONCE = { releases: { cooldown: '0s' } };

let api: ApiFixture;
beforeAll(async () => {
  api = await ApiFixture.create();
});
beforeEach(() =>
  api.database.pool.query(
    'delete from policies; delete from incidents; delete from agent_commands; delete from rollouts',
  ),
);
afterAll(() => api.dispose());

function draft(digit: string, signed: boolean) {
  const url = `https://example.invalid/${digit}`;
  const signature = signed ? ({ format: 'minisign', url: `${url}.minisig` } as const) : null;
  return { files: [{ platform: 'linux/amd64', url, checksum: checksumOf(digit), signature }] };
}

function release(version: string, fields: Partial<UpgradeAnnouncement> = {}): UpgradeAnnouncement {
  return { key: version, status: 'scheduled', version, draft: draft('b', true), ...fields };
}

function plan(name: string, height: number, fields: Partial<UpgradeAnnouncement> = {}): UpgradeAnnouncement {
  const named = { plan: name, height, version: `${name}.0.0`, draft: draft('c', false) };
  return { key: `plan/${name}@${height}`, status: 'scheduled', currentPlan: true, ...named, ...fields };
}

async function openIncidents(): Promise<string[]> {
  const { body } = await api.call<Page<IncidentView>>('GET', '/incidents?status=open');
  return body.items.map(({ summary }) => summary);
}

describe('a release', () => {
  it('starts only with a policy, after its cooldown, once, and not again after a cancel', async () => {
    const chain = await AutomaticChain.create(api, { runtime: SIGNATURES });
    await chain.announce('github', release('v1.0.1', { releasedAt: 0 }));
    await chain.run(48 * HOUR);
    expect([await chain.rollouts(), await chain.reason('v1.0.1')]).toEqual([[], undefined]);

    const windows = [{ time_zone: 'UTC', weekly: [{ days: ['mon'], from: '22:00', to: '23:00' }] }];
    await chain.putPolicy({ releases: { cooldown: '2h', rollout: { batch_size: 5, windows } } });
    await chain.run(HOUR);
    expect([await chain.rollouts(), await chain.reason('v1.0.1')]).toEqual([[], 'automatic_cooldown']);

    const later = new Date(Date.now() + 3 * HOUR);
    await Promise.all([chain.newLoop().run(later), chain.newLoop().run(later)]);
    const created_by = `policy:${chain.id} (key:test)`;
    const expected = { status: 'running', strategy: 'canary', batch_size: 5, windows, created_by };
    expect(await chain.rollouts()).toMatchObject([{ ...expected, target_version: 'v1.0.1' }]);
    expect(await chain.reason('v1.0.1')).toBe('automatic_started');

    await chain.control('cancel');
    await chain.run(3 * HOUR);
    await chain.newLoop().run(later);
    expect(await chain.statuses()).toEqual(['canceled']);
    expect(await chain.reason('v1.0.1')).toBe('automatic_has_rollout');
    expect(api.logged).toEqual([]);
  });

  it('that is unsigned or replaced opens one incident instead, which ends with the policy', async () => {
    const chain = await AutomaticChain.create(api, { runtime: SIGNATURES, policy: AT_ONCE });
    await chain.announce('github', release('v1.0.1', { draft: draft('b', false) }));
    await chain.run();
    await chain.run();
    expect(await openIncidents()).toEqual([expect.stringContaining('it has no signature')]);
    await chain.announce('github', release('v1.0.1', { draft: draft('d', true) }));
    await chain.run();
    expect(await openIncidents()).toEqual([expect.stringContaining('A file was replaced')]);
    await api.call('DELETE', `/policies/automatic_upgrade/${chain.id}`);
    await chain.run();
    expect([await chain.rollouts(), await openIncidents(), await chain.reason('v1.0.1')]).toEqual([[], [], undefined]);
  });

  it('that a trust rule refuses is raised, and starts once the rule allows it, with a second person', async () => {
    const profile = 'trust: { allowed_origins: ["https://example.org/"] }';
    const chain = await AutomaticChain.create(api, { runtime: SIGNATURES, profile, policy: AT_ONCE });
    await chain.announce('github', release('v1.0.1'));
    await chain.run();
    expect(await openIncidents()).toEqual([expect.stringContaining('is not from an origin that the chain allows')]);
    await chain.writeProfile('trust: { approvals: two_persons }');
    await chain.run();
    expect([await chain.rollouts(), await chain.reason('v1.0.1')]).toEqual([[], 'automatic_refused']);
    await chain.run(RETRY_REFUSED_MS);
    expect([await chain.statuses(), await openIncidents()]).toEqual([['running'], []]);

    const approve = `/rollouts/${(await chain.rollouts())[0]?.id}/approve`;
    expect((await api.call<Problem>('POST', approve, {})).body.detail).toContain('A second person is required');
    const { key } = await createApiKey(api.database.db, { name: 'other', createdBy: 'system:test' });
    expect((await api.call('POST', approve, {}, { authorization: `Bearer ${key}` })).status).toBeLessThan(300);
  });

  it('follows the testnet once it has soaked there without trouble', async () => {
    const { db } = api.database;
    const releases = { cooldown: '0s', after: [{ chain: 'testnet', soak: '2h' }] };
    const chain = await AutomaticChain.create(api, { runtime: SIGNATURES, policy: { releases } });
    await chain.announce('github', release('v1.0.1'));
    const done = {
      chain_profile_id: 'testnet',
      status: 'completed',
      ended_at: new Date(),
      succeeded_nodes: 1,
    } as const;
    const reasonAfter = async (ms: number) => chain.run(ms).then(() => chain.reason('v1.0.1'));
    await insertRollout(db, { ...done, target_version: 'v1.0.2' });
    expect(await reasonAfter(3 * HOUR)).toBe('automatic_waiting_for_chain');
    await insertRollout(db, { ...done, target_version: '1.0.1', failed_nodes: 1 });
    expect(await reasonAfter(3 * HOUR)).toBe('automatic_waiting_for_chain');
    await insertRollout(db, { ...done, target_version: '1.0.1' });
    expect(await reasonAfter(HOUR)).toBe('automatic_soaking');
    expect(await reasonAfter(3 * HOUR)).toBe('automatic_started');
  });

  it.each([
    ['degraded', null, 'automatic_waiting_for_chain'],
    ['down', null, 'automatic_waiting_for_chain'],
    ['healthy', 2 * HOUR, 'automatic_waiting_for_chain'],
    ['healthy', -HOUR, 'automatic_started'],
  ] as const)('after a soak on a %s node, jailed at %s ms: %s', async (state, jailedAfterMs, expected) => {
    const { db } = api.database;
    const chain_profile_id = `soak-${state}${jailedAfterMs}`;
    const releases = { cooldown: '0s', after: [{ chain: chain_profile_id, soak: '3h' }] };
    const chain = await AutomaticChain.create(api, { runtime: SIGNATURES, policy: { releases } });
    await chain.announce('github', release('v1.0.1'));
    const ended_at = new Date(Date.now() - 4 * HOUR);
    const done = { chain_profile_id, status: 'completed', ended_at, succeeded_nodes: 1 } as const;
    const id = await insertRollout(db, { ...done, target_version: 'v1.0.1' });
    const node_id = await insertNode(db, { chain_profile_id, state });
    await insertRolloutNode(db, id, node_id, { status: 'succeeded', ended_at });
    if (jailedAfterMs !== null) {
      const jailed = { category: 'validator_jailed', severity: 'critical', status: 'resolved', summary: '' } as const;
      const created_at = new Date(ended_at.getTime() + jailedAfterMs);
      await db
        .insertInto('incidents')
        .values({ ...jailed, node_id, dedupe_key: id, created_at })
        .execute();
    }
    await chain.run();
    expect(await chain.reason('v1.0.1')).toBe(expected);
  });

  it('is not installed early if it is a fork on another chain, or if earlier notes say so', async () => {
    const testnet = await AutomaticChain.create(api);
    await testnet.announce('governance', plan('next', 500, { version: 'v1.7.0' }));
    const policy = { releases: { up_to: 'minor', cooldown: '0s' } };
    const chain = await AutomaticChain.create(api, { runtime: SIGNATURES, policy });
    await chain.announce('github', release('v1.7.0'));
    await chain.run();
    expect(await chain.sentence('v1.7.0')).toContain(`v1.7.0 has a height on ${testnet.id}`);
    await chain.announce('github', release('v1.0.1', { notes: 'Consensus-breaking!' }), release('v1.0.2'));
    await chain.run();
    expect(await chain.sentence('v1.0.2')).toContain('the notes of v1.0.1 say "Consensus-breaking"');
    expect(await chain.rollouts()).toEqual([]);
  });

  it('that is still waiting gives way when a proposal makes it a fork', async () => {
    const chain = await AutomaticChain.create(api, { runtime: SIGNATURES, policy: { ...AT_ONCE, forks: {} } });
    await chain.announce('github', release('v1.0.9'));
    await chain.run();
    await chain.announce('governance', plan('fix', 500, { version: 'v1.0.9', draft: draft('b', true) }));
    await chain.run();
    await chain.run();
    expect(await chain.rollouts()).toMatchObject([
      { status: 'canceled', start_at_height: null },
      { status: 'running', start_at_height: 500 },
    ]);
  });
});

describe('a proposal', () => {
  const forks = { policy: { forks: {} } };

  it('is staged when it has passed, disarmed when it is canceled, and staged again when it returns', async () => {
    const chain = await AutomaticChain.create(api, forks);
    await chain.announce('governance', plan('v2', 500, { key: 'proposal/1', status: 'proposed', currentPlan: false }));
    await chain.run();
    expect([await chain.rollouts(), await chain.reason('v2')]).toEqual([[], 'automatic_vote_open']);
    await chain.announce('governance', plan('v2', 500));
    await chain.run();
    await chain.run();
    expect(await chain.rollouts()).toMatchObject([
      { activation: 'plan', start_at_height: 500, offline_policy: 'wait' },
    ]);
    expect(await chain.stageGoals()).toEqual(['armed', 'armed']);

    await chain.announce('governance');
    await chain.run();
    expect([await chain.statuses(), await chain.stageGoals()]).toEqual([['canceled'], ['unstaged', 'unstaged']]);
    expect([await chain.reason('v2'), await openIncidents()]).toEqual([undefined, []]);
    await chain.announce('governance', plan('v2', 500));
    await chain.run();
    expect(await chain.statuses()).toEqual(['canceled', 'running']);
  });

  it.each([
    ['another plan', plan('v3', 600, { draft: draft('d', false) }), 600, 'd'],
    ['another height', plan('v2', 600), 600, 'c'],
  ])('that is replaced with %s is staged in its turn', async (_, next, height, digit) => {
    const chain = await AutomaticChain.create(api, forks);
    await chain.announce('governance', plan('v2', 500));
    await chain.run();
    await chain.announce('governance', next);
    for (const _ of [1, 2, 3]) await chain.run();
    expect(await chain.rollouts()).toMatchObject([
      { status: 'canceled' },
      { status: 'running', start_at_height: height, target_binary_checksum: checksumOf(digit) },
    ]);
    expect(await openIncidents()).toEqual([]);
  });

  it('stays armed once a node has halted, and a freeze keeps it from being armed', async () => {
    const chain = await AutomaticChain.create(api, forks);
    const freeze = { from: '2020-01-01T00:00:00Z', to: '2100-01-01T00:00:00Z', reason: 'payout' };
    await insertPolicy(api.database.db, 'freeze', 'payout', freeze);
    await chain.announce('governance', plan('v2', 500));
    await chain.run();
    expect(await chain.stageGoals()).toEqual(['staged', 'staged']);
    await api.call('DELETE', '/policies/freeze/payout');
    await api.database.pool.query(
      `update node_components set halt_height = 500, halt_plan = 'v2', crashed = true where node_id = $1`,
      [await chain.moveOneNodeTo(495)],
    );
    await chain.announce('governance');
    await chain.run();
    expect([await chain.statuses(), await chain.stageGoals()]).toEqual([['running'], ['armed', 'armed']]);
  });

  it.each([
    ['canceled', []],
    ['moved', [plan('v2', 600)]],
  ])("that is %s pauses a person's rollout, once", async (_, next) => {
    const chain = await AutomaticChain.create(api);
    await chain.announce('governance', plan('v2', 500));
    await chain.writeManifest('fork: { plan: v2, height: 500 }');
    await api.call<RolloutDetail>('POST', '/rollouts', {
      chain_profile_id: chain.id,
      node_type: 'validator',
      upgrade_id: 'own',
    });
    await chain.control('start');
    expect(await chain.stageGoals()).toEqual(['armed', 'armed']);
    await chain.announce('governance', ...next);
    await chain.run();
    expect([await chain.statuses(), await chain.stageGoals()]).toEqual([['paused'], ['staged', 'staged']]);
    expect(await openIncidents()).toEqual([expect.stringContaining('The rollout was paused: its upgrade plan was')]);
    await chain.control('resume');
    await chain.run();
    expect([await chain.statuses(), await chain.stageGoals()]).toEqual([['running'], ['armed', 'armed']]);
  });

  it("that is canceled cancels a person's group, where a policy needs the chain for the next plan", async () => {
    const chain = await AutomaticChain.create(api, forks);
    await chain.announce('governance', plan('v2', 500));
    await chain.writeManifest('');
    const { body } = await api.call<{ id: string }>('POST', '/rollout-groups', {
      chain_profile_id: chain.id,
      node_type: 'validator',
      strategy: 'all_at_once',
      failure_policy: 'manual',
      stage: true,
      start_at_height: 500,
      desired_versions: { cometbft: 'v2.0.0' },
      component_order: [{ upgrade_id: 'own' }],
    });
    const staged = await api.call('POST', `/rollout-groups/${body.id}/stage`, {});
    expect(staged.status, JSON.stringify(body)).toBeLessThan(300);
    await chain.announce('governance');
    await chain.run();
    await chain.run();
    const controls = await api.database.pool.query(`select actor from rollout_group_controls where kind = 'cancel'`);
    expect(controls.rows).toEqual([{ actor: 'system:automatic-upgrades' }]);
    expect(await openIncidents()).toEqual([expect.stringContaining('The rollout was canceled')]);
  });

  it('is not staged with checksums from a file that the chain has not pinned', async () => {
    const chain = await AutomaticChain.create(api, forks);
    const problems = [{ code: 'plan_info_unchecked', message: 'The URL has no checksum.', stops: false }];
    await chain.announce('governance', plan('v2', 500, { problems }));
    await chain.run();
    expect([await chain.rollouts(), await chain.reason('v2')]).toEqual([[], 'automatic_unsigned']);
  });

  it("without a binary is staged from an operator's manifest, and reports a node type that its hooks are not for", async () => {
    const chain = await AutomaticChain.create(api, forks);
    await insertNode(api.database.db, { chain_profile_id: chain.id, node_type: 'full', platform: 'linux/amd64' });
    await chain.announce('governance', plan('v2', 500, { draft: null }));
    await chain.run();
    expect(await chain.reason('v2')).toBe('automatic_no_binary');
    await chain.writeManifest(
      'fork: { plan: v2, height: 500 }\nhooks: [{ name: a, at: after_health, command: [/bin/true], undo: [/bin/true] }]',
    );
    await chain.run();
    expect(await chain.rollouts()).toMatchObject([{ upgrade_id: 'own', node_type: 'validator' }]);
    await chain.announce('governance', plan('v2', 500));
    await chain.run();
    expect(await chain.statuses()).toEqual(['running']);
    expect(await openIncidents()).toEqual([expect.stringContaining('Its full nodes cannot be staged while rollout')]);
  });
});

it('a policy that starts nothing, or that switches off a health check, is refused by field', async () => {
  const put = async (spec: object) => {
    const body = { spec: { scope: { chains: ['any'] }, ...spec } };
    return (await api.call<Problem>('PUT', '/policies/automatic_upgrade/bad', body)).body.errors?.[0]?.field;
  };
  expect(await put({})).toBe('body.spec.releases');
  expect(await put({ releases: { cooldown: '2 days' } })).toBe('body.spec.releases.cooldown');
  expect(await put({ releases: { rollout: { skip_validation: true } } })).toContain('body.spec.releases.rollout');
});
