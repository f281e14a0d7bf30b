import { countMissed } from '@hoodcloud/domain/signing/missed-turns';
import type { Signing } from '@hoodcloud/domain/signing/signing';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import type { Reconciler, Services } from '../feature/feature.ts';
import type { StoredMissed } from '../nodes/signing-view.ts';
import { writeMissed } from '../rollouts/store/node-phases.ts';

/** A validator that has not signed this long after an attempt has its own incident, and the count stays a lower bound. */
const COUNTS_FOR_MS = 3_600_000;
const PAGE = 200;

interface EndedAttempt {
  readonly id: string;
  readonly attempt: number;
  /** Its health check has seen it sign again. */
  readonly isChecked: boolean;
  readonly before: Signing | null;
  /** Oldest first. */
  readonly since: readonly { readonly signing: Signing; readonly isAfter: boolean }[] | null;
}

/** Records how many blocks each attempt cost its validator, including its rollback. */
export function missedTurns({ db }: Pick<Services, 'db'>): Reconciler {
  return {
    name: 'missed-turns',
    intervalMs: 3_000,
    run: async (now) => {
      const counts = (await uncounted(db, now)).map((row) => ({ id: row.id, missed: missedOf(row) }));
      await writeMissed(db, counts);
      return counts.filter(({ missed }) => missed.isFinal).length;
    },
  };
}

function missedOf({ attempt, isChecked, before, since }: EndedAttempt): StoredMissed {
  if (before?.standing !== 'active' || before.unit === 'check') return { attempt, isFinal: true };
  const reports = since ?? [];
  const endsFrom = isChecked
    ? reports.findLast(({ isAfter }) => !isAfter)?.signing.lastTurn
    : reports.find(({ isAfter, signing }) => isAfter && signing.currentTurn !== null)?.signing.currentTurn;
  return {
    attempt,
    ...countMissed(
      before,
      reports.map(({ signing }) => signing),
      endsFrom ?? Number.POSITIVE_INFINITY,
    ),
  };
}

/** At a fork, the agent swaps by itself, so the heartbeat `h` from before the attempt may be from the new release. */
const IS_AFTER_EARLY_SWAP = sql`(o.activation <> 'rollout' and rn.attempt_direction = 'upgrade' and exists (
  select from jsonb_array_elements(h.components) as part
   where part ->> 'binary_name' = o.binary_name
     and part ->> 'running_checksum' not in ('', rn.previous_installed_checksum)))`;

async function uncounted(db: Db, now: Date): Promise<EndedAttempt[]> {
  const { rows } = await sql<EndedAttempt>`
    select rn.id, rn.attempt_count as attempt,
           (rn.status = 'succeeded' or rn.status = 'rolled_back' and rn.attempt_direction = 'rollback')
             and not o.skip_validation and not rn.left_stopped as "isChecked",
           (select h.judged -> 'signing' from node_heartbeats h
             where h.node_id = rn.node_id and h.received_at <= rn.started_at and not ${IS_AFTER_EARLY_SWAP}
             order by h.received_at desc limit 1) as before,
           (select jsonb_agg(jsonb_build_object('signing', h.judged -> 'signing', 'isAfter', h.received_at > rn.ended_at)
                             order by h.received_at)
              from node_heartbeats h
             where h.node_id = rn.node_id and h.received_at > rn.started_at and h.judged ? 'signing') as since
      from (select rn.* from rollout_nodes rn join nodes n on n.id = rn.node_id
             where rn.ended_at > ${new Date(now.getTime() - COUNTS_FOR_MS)} and rn.started_at is not null
               and n.signed_at is not null
               and not coalesce(rn.missed @> jsonb_build_object('attempt', rn.attempt_count, 'isFinal', true), false)
             order by rn.missed is not null, rn.ended_at desc limit ${PAGE}) rn
      join rollouts o on o.id = rn.rollout_id`.execute(db);
  return rows;
}
