import { FileFormatError } from '@hoodcloud/contracts/files/yaml-file';
import type { FieldError } from '@hoodcloud/contracts/http/problem';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { type Reason, reason } from '@hoodcloud/domain/reasons/reasons';
import { maskUrlSecrets } from '@hoodcloud/domain/release/masked-urls';
import { DomainError } from '@hoodcloud/domain/state/errors';
import { CLOSED_STATES } from '@hoodcloud/domain/upcoming/upcoming-state';
import type { Db } from '../db/database.ts';
import type { Reconciler, Services } from '../feature/feature.ts';
import { RolloutActiveError } from '../rollouts/store/rollout-errors.ts';
import { type ActingPolicy, loadActingPolicies } from './automatic-policies.ts';
import { decideChain } from './decide-chain.ts';
import { clearOldDecisions, reportDecision } from './report-decisions.ts';
import { type AutomaticSources, startUpgrade } from './start-upgrade.ts';
import { withdrawableRollouts, withdrawRollout } from './withdraw-rollouts.ts';

/** A refused rollout is tried again after this long, since its cause may have been fixed. */
export const RETRY_REFUSED_MS = 60_000;
const LONGEST_REFUSAL = 1000;

interface Pass extends Services {
  readonly sources: AutomaticSources;
  readonly policies: readonly ActingPolicy[];
  readonly now: Date;
  /** By upcoming upgrade. Losing them in a restart only brings the next try forward. */
  readonly refusals: Map<string, { readonly reason: Reason; readonly retryAt: number }>;
}

/** Starts the upgrades that a policy allows, and stops rollouts whose upgrade was withdrawn. */
export function automaticUpgrades(services: Services, sources: AutomaticSources): Reconciler {
  const { db, log } = services;
  const refusals: Pass['refusals'] = new Map();
  const run = async (now: Date): Promise<number> => {
    const pass: Pass = { db, log, sources, policies: await loadActingPolicies(db), now, refusals };
    for (const [id, { retryAt }] of refusals) if (retryAt <= now.getTime()) refusals.delete(id);
    for (const rollout of await withdrawableRollouts(db)) {
      await withdrawRollout(pass, rollout).catch((error: unknown) =>
        log.warn({ err: error, rollout_id: rollout.id }, 'could not check whether an upgrade was withdrawn'),
      );
    }
    const decided: string[] = [];
    const skipped: string[] = [];
    for (const chain of await chainsToDecide(db, pass.policies)) {
      try {
        decided.push(...(await runChain(pass, chain)));
      } catch (error) {
        skipped.push(chain);
        log.warn({ err: error, chain }, 'could not evaluate the automatic upgrades of a chain');
      }
    }
    await clearOldDecisions(db, decided, skipped);
    return 0; // a chain takes one rollout at a time, so running again at once would not help
  };
  return { name: 'automatic-upgrades', intervalMs: 5_000, run };
}

async function chainsToDecide(db: Db, policies: readonly ActingPolicy[]): Promise<string[]> {
  if (policies.length === 0) return [];
  const covered = new Set(policies.flatMap(({ spec }) => spec.scope.chains));
  const rows = await db
    .selectFrom('upcoming_upgrades')
    .select('chain_profile_id')
    .distinct()
    .where('state', 'not in', CLOSED_STATES)
    .execute();
  return rows.map(({ chain_profile_id }) => chain_profile_id).filter((chain) => covered.has(chain));
}

/** @returns the IDs of the upgrades that a policy covers */
async function runChain(pass: Pass, chain: string): Promise<string[]> {
  const { db, sources, policies, now, refusals } = pass;
  const decide = () => decideChain(db, sources.files, { chain, policies, now });
  const first = await decide();
  const due = first.filter(({ upgrade, decision }) => decision.kind === 'start' && !refusals.has(upgrade.id));
  for (const { upgrade } of due) await start(pass, upgrade);
  const decided = due.length > 0 ? await decide() : first;
  for (const { upgrade, decision } of decided) {
    const why = decision.kind === 'hold' ? decision.reason : refusals.get(upgrade.id)?.reason;
    if (why !== undefined) await reportDecision(db, upgrade, { policy: decision.policy.name, reason: why });
  }
  return decided.map(({ upgrade }) => upgrade.id);
}

async function start({ db, log, sources, now, refusals }: Pass, upgrade: UpcomingUpgradeView): Promise<void> {
  try {
    await startUpgrade(db, sources, upgrade, now);
  } catch (error) {
    if (error instanceof RolloutActiveError) return; // someone was faster, which the next decision reports
    log.warn({ err: error, upcoming_id: upgrade.id }, 'could not start an automatic upgrade');
    const isRefusal = error instanceof DomainError || error instanceof FileFormatError;
    const why = isRefusal ? refusalText(error) : "an internal error, see the reconciler's log.";
    refusals.set(upgrade.id, {
      reason: reason('automatic_refused', { why }),
      retryAt: now.getTime() + RETRY_REFUSED_MS,
    });
  }
}

function refusalText(error: Error & { readonly errors?: readonly FieldError[] }): string {
  const messages = new Set(error.errors?.map(({ message }) => message));
  return maskUrlSecrets([...messages].join(' ') || error.message).slice(0, LONGEST_REFUSAL);
}
