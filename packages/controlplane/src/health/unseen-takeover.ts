import { signs } from '@hoodcloud/domain/guards/start-ban';
import type { Baseline, HealthInput } from '@hoodcloud/domain/health/health-input';
import type { HealthVerdict } from '@hoodcloud/domain/health/health-verdict';
import { type GainedKey, gainedKey, type LostKey, lostKey, takeoverOf } from '@hoodcloud/domain/health/takeover';
import type { Db } from '../db/database.ts';
import { writeBaselines } from '../health-checks/check-results.ts';
import { holdersAmong, othersWithKey } from '../nodes/others-with-key.ts';
import type { OpenValidation } from './open-validations.ts';

/**
 * The input for a node whose key has changed with a failover that none of its heartbeats showed, as in an outage. Null
 * if the verdict stands, which includes a key that no other node had: its validator may run outside the fleet.
 */
export async function afterUnseenTakeover(
  db: Db,
  validation: OpenValidation,
  input: HealthInput,
  verdict: HealthVerdict,
): Promise<HealthInput | null> {
  const [gained, lost] = [gainedKey(verdict, input), lostKey(verdict, input)];
  const judged = gained ? await judgeGain(db, validation, gained) : lost && (await judgeLoss(db, validation, lost));
  if (!judged) return null;
  const { baseline, isFinal } = judged;
  if (isFinal) await writeBaselines(db, [{ id: validation.id, baseline }]);
  return { ...input, baseline };
}

interface Excuse {
  readonly baseline: Baseline;
  /** No later report can take it back. */
  readonly isFinal: boolean;
}

async function judgeGain(db: Db, validation: OpenValidation, gained: GainedKey): Promise<Excuse | null> {
  const others = await othersWithKey(db, validation, gained.identity);
  if (others.length === 0) return null;
  const takeover = takeoverOf(gained, await holdersAmong(db, others));
  return takeover === 'second_signer' ? null : { baseline: gained.baseline, isFinal: takeover === 'taken_over' };
}

/** Getting that key back would make it a second signer. */
async function judgeLoss(db: Db, validation: OpenValidation, { identity, baseline }: LostKey): Promise<Excuse | null> {
  const others = await othersWithKey(db, validation, identity);
  const holders = await holdersAmong(
    db,
    others.filter(({ hasLocalKeys }) => hasLocalKeys),
  );
  return holders.some(signs) ? { baseline, isFinal: baseline.signing?.standing === 'inactive' } : null;
}
