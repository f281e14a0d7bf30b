import type { Problem } from '@hoodcloud/contracts/http/problem';
import type { RollbackPlanView } from '@hoodcloud/contracts/http/rollback-plan';
import { DataRestore } from '@hoodcloud/contracts/wire/agent-v1';
import { decodeUpgradePayload } from '@hoodcloud/contracts/wire/upgrade-payload-codec';
import { reason } from '@hoodcloud/domain/reasons/reasons';
import { attemptId } from '@hoodcloud/domain/state/agent-operation';
import { checksumOf, insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { json } from '../db/database.ts';
import { ChainFiles } from '../manifests/chain-files.ts';
import { writeCommands } from '../rollouts/attempt/write-commands.ts';
import { beginRollback } from '../rollouts/progress/rollout-activities.ts';
import { lockRollout } from '../rollouts/store/rollout-row.ts';
import { ApiFixture, TEST_PROFILE } from '../testing/http/api-fixture.ts';

let api: ApiFixture;
beforeAll(async () => {
  api = await ApiFixture.create();
  await api.writeConfig('testchain/profile.yaml', TEST_PROFILE);
});
afterAll(() => api.dispose());

const BREAKING = { migration_type: 'breaking', recovery_plan: 'Restore the snapshot.' } as const;
const ACCEPT = { acknowledge_state_risk: true };
const at = (ms: number) => ({
  attempt_count: 1,
  started_at: new Date(ms),
  ended_at: new Date(ms + 1),
  upgrade_outcome_at: new Date(ms + 1),
});

/** A completed rollout of the nodes `a` and `b`, of which `b` has an old agent. */
async function completed(fields: Parameters<typeof insertRollout>[1] = {}) {
  const { db, pool } = api.database;
  await pool.query(
    'delete from active_chains; delete from agent_commands; delete from rollouts; update nodes set name = id',
  );
  const id = await insertRollout(db, { status: 'completed', targets_resolved_at: new Date(), ...fields });
  const a = await insertNode(db, { name: 'a', agent_capabilities: ['rollback_hooks', 'checkpoints'] });
  const b = await insertNode(db, { name: 'b' });
  const upgraded = {
    status: 'succeeded',
    previous_version: 'v1.0.0',
    previous_checksum: checksumOf('0'),
    ...at(1_000),
  } as const;
  for (const [index, node] of [a, b].entries())
    await insertRolloutNode(db, id, node, { ...upgraded, duration_ms: index });
  const plan = async (query = '') =>
    (await api.call<RollbackPlanView>('GET', `/rollouts/${id}/rollback-plan${query}`)).body;
  return {
    id,
    a,
    b,
    plan,
    risks: async (query = '') => (await plan(query)).components[0]?.nodes.map(({ data_risk }) => data_risk),
    request: (body: object = {}, path = 'rollback') => api.call<Problem>('POST', `/rollouts/${id}/${path}`, body),
    async checkpoint(node: string, change: object = {}) {
      const one = {
        attempt_id: attemptId(id, node, 1),
        taken_at: '2026-01-01T00:00:00Z',
        expires_at: '2999-01-01T00:00:00Z',
        ...change,
      };
      await db
        .updateTable('node_components')
        .set({ checkpoints: json([one]) })
        .where('node_id', '=', node)
        .execute();
    },
    /** Begins the requested rollback. @returns by node id, each agent's instruction for the data */
    async commands() {
      await beginRollback(db, id, reason('rollback_by_operator', { actor: 'test', why: 'test' }));
      const rows = await db
        .selectFrom('rollout_nodes')
        .selectAll()
        .where('rollout_id', '=', id)
        .where('attempt_direction', '=', 'rollback')
        .execute();
      const sources = { chains: new ChainFiles(() => api.configDir), renderConfigs: async () => new Map() };
      await db.deleteFrom('agent_commands').execute();
      await writeCommands(db, sources, 'UPGRADE', await lockRollout(db, id), rows);
      const sent = await db.selectFrom('agent_commands').selectAll().execute();
      return Object.fromEntries(
        sent.map(({ node_id, payload }) => [node_id, decodeUpgradePayload(payload).restoreData]),
      );
    },
  };
}

describe('the risk to the data', () => {
  it.each(['none', 'compatible'] as const)(
    'needs no acknowledgement with the migration type %s',
    async (migration_type) => {
      const { risks, request } = await completed({ migration_type });
      expect(await risks()).toEqual(['none', 'none']);
      expect((await request()).status).toBe(200);
    },
  );

  const AT_HEIGHT = { stage: true, strategy: 'all_at_once', start_at_height: 500, activation: 'height' } as const;

  it.each([
    ['a plan', { activation: 'plan', plan_name: 'v2' }],
    ['a halt height', { release_spec: json({ halts: true }) }],
  ] as const)('refuses to go back across a fork with %s, also to a checkpoint', async (_, fork) => {
    const { a, checkpoint, plan, request } = await completed({ ...AT_HEIGHT, ...fork });
    await checkpoint(a);
    expect((await plan()).needs_acknowledgement).toBe(true);
    expect((await request()).body).toMatchObject({
      status: 409,
      details: { reason: 'state_risk_not_acknowledged' },
      detail: expect.stringMatching(/for the fork at height 500 on a, b\..*cannot follow the chain/),
    });
    expect((await request(ACCEPT)).status).toBe(200);
  });

  it('needs no acknowledgement for a swap at a height that no fork was declared for', async () => {
    expect((await (await completed(AT_HEIGHT)).request()).status).toBe(200);
  });

  it('refuses the rollback of a breaking upgrade with its recovery plan, and audits the acknowledgement', async () => {
    const { id, plan, request } = await completed(BREAKING);
    expect((await plan()).needs_acknowledgement).toBe(true);
    expect((await request()).body).toMatchObject({
      status: 409,
      details: { reason: 'state_risk_not_acknowledged' },
      detail: expect.stringMatching(/a, b.*no checkpoint.*Restore the snapshot/),
    });
    expect((await request(ACCEPT)).status).toBe(200);
    expect(
      await api.database.db.selectFrom('events').select('data').where('rollout_id', '=', id).execute(),
    ).toMatchObject([{ data: ACCEPT }]);
  });

  it('holds each agent to what the plan said of its node, until a retry accepts more', async () => {
    const { a, b, risks, request, checkpoint, commands } = await completed(BREAKING);
    await checkpoint(a);
    await checkpoint(b, { attempt_id: 'of another rollout' });
    expect(await risks()).toEqual(['checkpoint', 'unreadable']);
    await request(ACCEPT);
    expect(await commands()).toEqual({ [a]: DataRestore.REQUIRED, [b]: DataRestore.IF_POSSIBLE });
    await checkpoint(a, { expires_at: '2020-01-01T00:00:00Z' });
    await api.database.db.updateTable('rollout_nodes').set({ status: 'failed' }).where('node_id', '=', a).execute();
    await request({}, `nodes/${a}/retry`);
    expect((await commands())[a]).toBe(DataRestore.REQUIRED);
    await request(ACCEPT, `nodes/${a}/retry`);
    expect((await commands())[a]).toBe(DataRestore.IF_POSSIBLE);
  });

  it.each([
    ['v1.0.1', 'none'],
    ['v1.1.0', 'unreadable'],
  ])('of Lighthouse %s without a checkpoint is %s', async (target_version, risk) => {
    await api.writeConfig('cl/profile.yaml', 'chain_profile_id: cl\nbinaries: [{ name: cl, extends: lighthouse }]');
    const { risks } = await completed({ chain_profile_id: 'cl', binary_name: 'cl', target_version });
    expect(await risks()).toEqual([risk, risk]);
  });

  it('asks before it restores every node of a chain', async () => {
    const { a, b, plan, request, checkpoint } = await completed();
    const { pool } = api.database;
    await pool.query("update nodes set chain_profile_id = 'other' where id <> all($1)", [[a, b]]);
    const asks = async (total: number, query = '') => {
      await pool.query('update nodes set voting_power = 10, chain_power = $1, voting_power_at = now()', [total]);
      return (await plan(query)).needs_acknowledgement;
    };
    await checkpoint(a);
    expect(await asks(20)).toBe(false);
    await checkpoint(b);
    expect([await asks(30), await asks(20, '?keep_data=true'), await asks(20)]).toEqual([false, false, true]);
    expect((await request()).body).toMatchObject({ status: 409, detail: expect.stringContaining('halt the chain') });
    expect((await request(ACCEPT)).status).toBe(200);
  });

  it('needs checkpoints or an acknowledgement if the previous version damages newer data', async () => {
    const { a, b, risks, request, checkpoint, commands } = await completed({
      release_spec: json({ downgrade_damages_data: true }),
    });
    expect((await request()).status).toBe(409);
    for (const node of [a, b]) await checkpoint(node);
    expect((await request({}, 'rollback?dry_run=true')).status).toBe(200);
    expect(await risks('?keep_data=true')).toEqual(['damage', 'damage']);
    expect((await request({ keep_data: true })).status).toBe(409);
    await request({ keep_data: true, ...ACCEPT });
    expect((await commands())[a]).toBe(DataRestore.NEVER);
  });
});

it('lists the undo of each hook, the hooks without one, and the agents that run none', async () => {
  const hook = { at: 'after_install', command: ['db', 'up'], timeoutMs: 1_000, repeatable: true };
  const { plan } = await completed({
    hooks: json([
      { ...hook, name: 'migrate', undo: ['db', 'down'] },
      { ...hook, name: 'prune', undo: null },
    ]),
  });
  expect((await plan()).components).toMatchObject([
    {
      hooks: [{ name: 'migrate', command: ['db', 'down'] }],
      warnings: [expect.stringMatching(/no undo.*: prune/), expect.stringMatching(/too old.*: b/)],
    },
  ]);
});

it('names a node that is left out because its upgrade has failed without an undo', async () => {
  const { a, plan } = await completed();
  const stuck = { status: 'failed', status_reason: 'failed_rollback' };
  await api.database.db.updateTable('rollout_nodes').set(stuck).where('node_id', '=', a).execute();
  expect((await plan()).components).toMatchObject([
    { nodes: [{ node_name: 'b' }], warnings: [expect.stringMatching(/may have the new version.*: a\.$/)] },
  ]);
});

describe('a newer attempt', () => {
  const stuck = { status: 'failed', upgrade_phase: 'FAILED_ROLLBACK' } as const;
  async function newer(
    node: string,
    row: Parameters<typeof insertRolloutNode>[3],
    status: 'canceled' | 'paused' = 'canceled',
  ) {
    const id = await insertRollout(api.database.db, { status });
    await insertRolloutNode(api.database.db, id, node, { ...at(5_000), ...row });
    return id;
  }

  it.each([
    ['the agent undid', { status: 'rolled_back' }],
    ['was undone after its health check', { status: 'failed', upgrade_phase: 'ROLLED_BACK' }],
    ['was refused', { status: 'failed', status_reason: 'upgrade_refused' }],
    ['never reached the host', { status: 'skipped', status_reason: 'attempt_not_started' }],
    ['an operator rolled back', { status: 'rolled_back', attempt_direction: 'rollback' }],
    ['was repaired on the host', { ...stuck, previous_installed_checksum: checksumOf('a') }],
  ] as const)('that %s does not block the rollback', async (_, row) => {
    const { a, b, request, commands } = await completed();
    await newer(a, row);
    expect((await request()).status).toBe(200);
    expect(Object.keys(await commands()).sort()).toEqual([a, b].sort());
  });

  it.each([
    ['could not be undone', stuck],
    ['has an unknown outcome', { status: 'skipped', status_reason: 'outcome_unknown' }],
    [
      'rolled back an earlier upgrade',
      { status: 'rolled_back', attempt_direction: 'rollback', upgrade_outcome_at: new Date(1) },
    ],
  ] as const)('that %s keeps only its own node out', async (_, row) => {
    const { a, b, plan, request, commands } = await completed();
    const id = await newer(a, row);
    expect((await plan()).components[0]?.warnings).toEqual([`Changed since by rollout ${id}, and left out: a.`]);
    await request();
    expect(Object.keys(await commands())).toEqual([b]);
  });

  it('whose rollout is still paused must be canceled first', async () => {
    const { a, request } = await completed();
    const id = await newer(a, { status: 'rolled_back' }, 'paused');
    expect((await request()).body.detail).toContain('canceled if it upgraded none');
    await api.call('POST', `/rollouts/${id}/cancel`, {});
    expect((await request()).status).toBe(200);
  });
});

it('names the config files whose changes are undone', async () => {
  const { plan } = await completed({ release_spec: json({ config_edits: [{ path: 'config/app.toml' }] }) });
  expect((await plan()).components[0]?.warnings).toEqual([
    "The upgrade's changes to these files are undone too: config/app.toml.",
  ]);
});
