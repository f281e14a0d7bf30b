import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import { ApiFixture, TEST_PROFILE } from '@hoodcloud/controlplane/testing/http/api-fixture';
import { checksumOf } from '@hoodcloud/testkit/rows';
import { median, printFigures, spreadOf } from './figures.ts';
import { GatewayStand } from './gateway/gateway-stand.ts';

/**
 * Time for a plan that asks every host, from the API through Postgres and one gateway process to simulated agents that
 * answer at once. `npm run bench -- plan-hosts [AGENTS] [RUNS]`: defaults to 10000 agents and 5 runs.
 */
const AGENTS = Number(process.argv[2] ?? 10_000);
const RUNS = Number(process.argv[3] ?? 5);
const UPGRADE = { chain_profile_id: 'testchain', node_type: 'validator', upgrade_id: 'v2' };
const MANIFEST = {
  ...UPGRADE,
  binary_name: 'cometbft',
  target_version: 'v2.0.0',
  target_url: 'https://releases.example/cometbft-v2.0.0',
  target_checksum: checksumOf('b'),
};

const stand = await GatewayStand.start();
try {
  const { db, pool } = stand;
  const url = pool.options.connectionString ?? '';
  const api = await ApiFixture.create({ database: { db, pool, url, dispose: async () => undefined } });
  try {
    await api.writeConfig('testchain/profile.yaml', TEST_PROFILE);
    await api.writeConfig('upgrades/testchain/v2.yaml', JSON.stringify(MANIFEST));
    await stand.connect(await stand.insertFleet(AGENTS), { heartbeatMs: 20_000, connectsPerSecond: 200 });
    const times: number[] = [];
    const unanswered: number[] = [];
    for (let run = 0; run < RUNS; run += 1) {
      const began = performance.now();
      const request = { ...UPGRADE, strategy: 'rolling', batch_size: 100, offline_policy: 'wait' };
      const { body } = await api.call<RolloutPlanView>('POST', '/rollouts/plan', request);
      times.push(performance.now() - began);
      unanswered.push(AGENTS - (body.host_checks?.passed ?? 0));
    }
    const of = { better: 'lower', agents: AGENTS, runs: RUNS } as const;
    printFigures([
      { ...of, name: 'plan_asking_hosts', value: median(times), unit: 'ms', spread: spreadOf(times), goal: 10_000 },
      { ...of, name: 'plan_hosts_unchecked', value: Math.max(...unanswered), unit: 'hosts', goal: 0 },
    ]);
  } finally {
    await api.dispose();
  }
} finally {
  await stand.dispose();
}
