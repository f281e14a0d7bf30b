import { randomUUID } from 'node:crypto';
import { sql } from 'kysely';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { chainHealth, HealthFixture, OLD } from '../testing/health/health-fixture.ts';
import { metricsOf, reportingNode, signs } from '../testing/health/reporting-node.ts';
import { ChainEvaluators } from './chain-evaluators.ts';
import { healthValidation } from './health-validation.ts';

let fixture: HealthFixture;
beforeAll(async () => {
  fixture = await HealthFixture.create();
});
beforeEach(async () => {
  await fixture.db.deleteFrom('health_validations').execute();
  await fixture.db.deleteFrom('gateways').execute();
});
afterAll(() => fixture.dispose());

const WITH_KEY = signs('SS', { localKeys: { ids: ['AA'] } });
const OWN_KEY = signs('--', { keys: { identity: 'BB', count: 1 }, standing: 'inactive', localKeys: { ids: ['BB'] } });
const STOPPED = { active: false, mainPid: 0, ...signs('SS', { keys: undefined, currentTurn: undefined }) };
const CRASHED = { ...STOPPED, crashed: true };

const age = ({ nodeId }, seconds) =>
  sql`update node_components set updated_at = updated_at - make_interval(secs => ${seconds}),
             keys_loaded_at = keys_loaded_at - make_interval(secs => ${seconds}) where node_id = ${nodeId}`.execute(
    fixture.db,
  );

/** The standby was last heard on the old release with its own key, and is next heard in its check. */
async function unseenSwap({ isFork = true, validatorReport = WITH_KEY, before = OWN_KEY } = {}) {
  const chain = randomUUID();
  const [old, standby] = [await reportingNode(fixture, { chain }), await reportingNode(fixture, { chain })];
  await old.report(validatorReport);
  await standby.report({ ...before, runningChecksum: OLD, mainPid: 6 });
  const id = await fixture.validation(standby.nodeId);
  const { rollout_id } = await fixture.validationRow(id);
  await sql`update health_validations set since = now(), health_wait_ms = 0 where id = ${id}`.execute(fixture.db);
  const fork = { activation: 'height', stage: true, start_at_height: 5, strategy: 'all_at_once' };
  if (isFork) await fixture.db.updateTable('rollouts').set(fork).where('id', '=', rollout_id).execute();
  const evaluators = new ChainEvaluators(async () => chainHealth({ stable_seconds: 0 }), fixture.services.log);
  const check = async (report = WITH_KEY) => {
    await standby.report(report);
    await healthValidation(fixture.services, evaluators).run(new Date());
    const { status, codes } = await fixture.validationRow(id);
    return status === 'failed' || codes.some((code) => code.startsWith('keys_')) ? codes : 'accepted';
  };
  return { old, standby, check, row: () => fixture.validationRow(id) };
}

const ENDS = {
  'was stopped': (old) => old.report(STOPPED),
  'has crashed': (old) => old.report(CRASHED),
  'is silent': (old) => age(old, 60),
  'was last heard before the failover': (old) => age(old, 20),
  'runs with another key': (old) => old.report(OWN_KEY),
  'is stopped, and in its own upgrade': async (old) => {
    await old.report(STOPPED);
    await old.set({ state: 'maintenance', maintenance_owner: randomUUID() });
  },
};

it.each(Object.keys(ENDS).flatMap((end) => [true, false].map((isFork) => [end, isFork])))(
  'a standby keeps its release after a failover that nobody saw, if the old validator %s (fork: %s)',
  async (end, isFork) => {
    const { old, check } = await unseenSwap({ isFork });
    await ENDS[end](old);
    expect(await check()).toBe('accepted');
  },
);

it('such a standby passes once it has signed, with no count of what it missed before it was seen', async () => {
  const { old, check, row } = await unseenSwap();
  await old.report(CRASHED);
  await check();
  expect(await row()).toMatchObject({ status: 'open' });
  for (const height of [6, 7, 8, 9, 10])
    await check({ ...signs('S'.repeat(height), { localKeys: { ids: ['AA'] } }), metrics: metricsOf({ height }) });
  expect(await row()).toMatchObject({ status: 'passed' });
  expect(JSON.stringify((await row()).reasons)).toContain('It signs again."');
});

it('the same holds for a validator that was jailed before the failover', async () => {
  const { old, check } = await unseenSwap({ isFork: false });
  await old.report(STOPPED);
  expect(await check(signs('--', { standing: 'jailed', localKeys: { ids: ['AA'] } }))).toBe('accepted');
});

it('a standby that has gained the key of a running validator fails at once', async () => {
  const { check } = await unseenSwap();
  expect(await check()).toEqual(['keys_added']);
});

it('a standby that has gained a key which no other node had fails at once', async () => {
  const { old, check } = await unseenSwap({ validatorReport: signs('SS', { keys: { identity: 'CC', count: 1 } }) });
  await old.report(STOPPED);
  expect(await check()).toEqual(['keys_added']);
});

it.each([
  ['was down for its own fork', (old) => old.report(CRASHED)],
  [
    'had not reconnected after an outage',
    async (old) => {
      await age(old, 60);
      await sql`insert into gateways (gateway_id, seen_at, agents_back_by)
                values ('g', now(), now() + interval '1 minute')`.execute(fixture.db);
    },
  ],
])('a standby fails once its validator, which %s, is seen to run', async (_, hide) => {
  const { old, check } = await unseenSwap();
  await hide(old);
  expect(await check()).toBe('accepted');
  await old.report(WITH_KEY);
  expect(await check()).toEqual(['keys_added']);
});

it.each(['was stopped', 'is silent'])(
  'an old validator that %s and then starts at boot does not cost the standby its release',
  async (end) => {
    const { old, check } = await unseenSwap();
    await ENDS[end](old);
    await check();
    await old.report(WITH_KEY);
    expect(await check()).toBe('accepted');
  },
);

it('a standby that has taken over must keep that key', async () => {
  const { old, check } = await unseenSwap({ isFork: false });
  await old.report(STOPPED);
  await check();
  expect(await check(OWN_KEY)).toEqual(['keys_changed']);
});

it('a former validator may come back with another key while its successor signs', async () => {
  const { old: successor, check, row } = await unseenSwap({ before: WITH_KEY });
  await successor.report(WITH_KEY);
  expect(await check(OWN_KEY)).toBe('accepted');
  for (const height of [6, 7, 8, 9, 10]) await check({ ...OWN_KEY, metrics: metricsOf({ height }) });
  expect(await row()).toMatchObject({ status: 'passed' });
});

it.each([
  ['is stopped', (other) => other.report(STOPPED)],
  ['is silent', (other) => age(other, 60)],
  ['only shares its remote signer', (other) => other.report(signs('SS', { localKeys: { ids: [] } }))],
])('a validator has lost its key if the other node %s', async (_, end) => {
  const { old: other, check } = await unseenSwap({ before: WITH_KEY });
  await end(other);
  expect(await check(OWN_KEY)).toContain('keys_changed');
});

it("a former validator must not come back with a third validator's key", async () => {
  const { check } = await unseenSwap({ before: WITH_KEY });
  expect(await check(signs('SS', { keys: { identity: 'CC', count: 1 } }))).toEqual(['keys_added']);
});

it.each([true, false])('a successor does not excuse a release that ignores the key file (fork: %s)', async (isFork) => {
  const { old: successor, check } = await unseenSwap({ isFork, before: WITH_KEY });
  const madeUp = { keys: { identity: 'BB', count: 1 }, localKeys: { ids: [] } };
  await successor.report(WITH_KEY);
  expect(await check(signs('', { ...madeUp, standing: '', currentTurn: undefined })), 'in block sync').toBe('accepted');
  expect(await check(signs('--', { ...madeUp, standing: 'inactive', ignoredKey: 'AA' }))).toContain('keys_changed');
});
