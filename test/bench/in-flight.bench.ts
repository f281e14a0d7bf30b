import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '@hoodcloud/testkit/until';
import { bundlePrograms } from '../e2e/stack/programs.ts';
import { type Figure, median, percentile, printFigures, spreadOf } from './figures.ts';
import { createRollout, onRolloutStand, type RolloutStand, untilCompleted } from './workflows/rollout-stand.ts';

/**
 * Thousands of concurrent health checks, each lasting minutes, on a machine with no spare CPU: whether all pass, how
 * late the results come, and how quickly a pause is accepted while nodes are starting.
 * `npm run bench -- in-flight [NODES] [HEALTH_WAIT_S]`: defaults to 2500 nodes and 240 s.
 */
const NODES = Number(process.argv[2] ?? 2_500);
const HEALTH_WAIT_MS = Number(process.argv[3] ?? 240) * 1000;
const PAUSES = 5;

const programs = await bundlePrograms();
try {
  printFigures(await onRolloutStand({ programs, nodes: NODES, rounds: 1, heartbeatMs: 10_000 }, measure));
} finally {
  programs.dispose();
}

async function measure(stand: RolloutStand): Promise<Figure[]> {
  const { api, pool } = stand;
  const id = await createRollout(api, 1, { health_wait_ms: HEALTH_WAIT_MS });
  await api.post(`/rollouts/${id}/start`, {});
  const firstVerdict = sleep(HEALTH_WAIT_MS, null, { ref: false });
  const pauses: number[] = [];
  for (let pause = 0; pause < PAUSES; pause += 1) pauses.push(await pauseAndResume(stand, id));
  await firstVerdict;
  await untilCompleted(pool, id);
  const { rows: proofs } = await pool.query<{ late_s: number; open: number }>(
    `select extract(epoch from ended_at - since)::float8 - health_wait_ms / 1000 as late_s,
            (select count(*) from health_validations other where v.since between other.since and other.ended_at) as open
       from health_validations v where status = 'passed'`,
  );
  const late = proofs.map(({ late_s }) => late_s);
  const of = { better: 'lower', nodes: NODES } as const;
  return [
    {
      ...of,
      name: 'most_in_flight',
      value: Math.max(...proofs.map(({ open }) => open)),
      unit: 'nodes',
      better: 'higher',
    },
    { ...of, name: 'not_proved_healthy', value: NODES - proofs.length, unit: 'nodes', goal: 0 },
    { ...of, name: 'verdict_late_p95', value: percentile(late, 0.95), unit: 's' },
    { ...of, name: 'pause_taken', value: median(pauses), unit: 'ms', runs: PAUSES, spread: spreadOf(pauses) },
  ];
}

/** Pauses once `more` nodes have started. @returns milliseconds until the pause was accepted */
async function pauseAndResume({ api, pool }: RolloutStand, id: string): Promise<number> {
  const begun = async () => (await pool.query('select count(started_at) from rollout_nodes')).rows[0].count;
  const more = (await begun()) + NODES / 20;
  await until(`${more} nodes to have begun`, async () => (await begun()) >= more);
  const began = performance.now();
  await api.post(`/rollouts/${id}/pause`, { reason: 'bench' });
  const ms = performance.now() - began;
  console.log(`a pause was accepted after ${Math.round(ms)} ms; ${(await begun()) - more} nodes began meanwhile`);
  await api.post(`/rollouts/${id}/resume`, { reason: 'bench' });
  return ms;
}
