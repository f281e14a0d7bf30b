import { WATCHED_TABLES } from '@hoodcloud/testkit/table-sizes';
import { soak } from '../faults/soak.ts';
import { type Figure, printFigures } from './figures.ts';

/**
 * Runs rollouts continuously on a simulated fleet while every role, Postgres, Temporal and NATS are killed at random.
 * Reports duplicate commands, lost events, skipped nodes, rows that disagree with agents, table growth, and each role's
 * peak memory and growth. `npm run bench -- soak [MINUTES] [SEED] [quiet]`: defaults to 10 minutes and seed 1. `quiet`
 * kills nothing, which is useful because growth is reported only for processes that ran for five minutes.
 */
const minutes = Number(process.argv[2] ?? 10);
const seed = process.argv[3] ?? '1';
const kills = process.argv[4] !== 'quiet';

const seen = await soak({ minutes, seed, kills });
const killed = Object.values(seen.kills).reduce((sum, count) => sum + count);
const of = { better: 'lower', minutes, seed, kills } as const;
const zero = (name: string, value: number): Figure => ({ ...of, name, value, unit: '', goal: 0 });
printFigures([
  zero('soak_double_commands', seen.doubleCommands),
  zero('soak_lost_events', seen.lostEvents),
  zero('soak_skipped_nodes', seen.skippedNodes),
  zero('soak_unfinished_rollouts', seen.unfinishedRollouts),
  zero('soak_rows_that_disagree', seen.disagreeing),
  { ...of, name: 'soak_kills', value: killed, unit: 'kills', of_each: seen.kills },
  { ...of, name: 'soak_minutes', value: minutes, unit: 'min' },
  { ...of, name: 'soak_rollouts', value: seen.rollouts, unit: 'rollouts' },
  { ...of, name: 'soak_upgrades', value: seen.upgrades, unit: 'upgrades' },
  { ...of, name: 'soak_events', value: seen.events, unit: 'events' },
  { ...of, name: 'soak_peak_connections', value: seen.peakConnections, unit: 'connections' },
  ...Object.entries(seen.peakRssMb).map(
    ([role, value]): Figure => ({ ...of, name: `soak_${role}_peak_rss`, value, unit: 'MB' }),
  ),
  ...Object.entries(seen.peakHandles).map(
    ([role, value]): Figure => ({ ...of, name: `soak_${role}_peak_handles`, value, unit: 'handles' }),
  ),
  ...slopes('rss', 'MB an hour', seen.rssSlope),
  ...slopes('handles', 'handles an hour', seen.handlesSlope),
  ...WATCHED_TABLES.map((table): Figure => {
    const { begin, middle, end } = seen.tables;
    const sizes = { begin: begin[table], middle: middle[table], end: end[table] };
    return { ...of, name: `soak_${table}_rows`, value: end[table].rows, unit: 'rows', ...sizes };
  }),
]);

/** Of the roles that lived long enough to have one. */
function slopes(what: string, unit: string, byRole: Readonly<Record<string, number | null>>): Figure[] {
  return Object.entries(byRole).flatMap(([role, value]): Figure[] =>
    value === null ? [] : [{ ...of, name: `soak_${role}_${what}_slope`, value, unit }],
  );
}
