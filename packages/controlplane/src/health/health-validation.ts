import type { Bystander, HealthInput, PeerHeights } from '@hoodcloud/domain/health/health-input';
import { evaluateHealth, type HealthVerdict } from '@hoodcloud/domain/health/health-verdict';
import { DEFAULT_WATCH_SECONDS } from '@hoodcloud/domain/health/upgrade-watch';
import { messageOf, type Reason, reason } from '@hoodcloud/domain/reasons/reasons';
import { answerToStall, endsAtCancel, withoutResult } from '@hoodcloud/domain/rollout/decide/check-controls';
import { effectiveControls, type RolloutControl } from '@hoodcloud/domain/state/rollout-control';
import type { Database } from '../db/database.ts';
import type { Reconciler, Services } from '../feature/feature.ts';
import { keepReasons } from '../health-checks/check-results.ts';
import { silenceCountsFrom } from '../nodes/liveness.ts';
import { loadControls } from '../rollouts/snapshot/load-rollout-snapshot.ts';
import { loadSentriesAwayAt, loadValidatorDoubt } from './behind-sentry.ts';
import type { ChainEvaluators, KnownChain } from './chain-evaluators.ts';
import { endValidation, escalateStall, markStalled } from './end-validation.ts';
import { maxBlockIntervalMs, READINGS_CHANNEL } from './heartbeat-ingest.ts';
import { loadOneWayData } from './load-one-way-data.ts';
import { loadBystanders, loadPeerHeights } from './load-witnesses.ts';
import { type OpenValidation, openValidations } from './open-validations.ts';
import { recordBaselines } from './record-baselines.ts';
import { afterUnseenTakeover } from './unseen-takeover.ts';
import { inputOf } from './validation-input.ts';

const INTERVAL_MS = 1_000;
/** However many heartbeats arrive, runs are at least this far apart and use at most a fifth of the time. */
const REST_MS = 100;
const REST_TO_WORK = 4;

/**
 * Evaluates every open health check on each run and completes the waiting activities, so that losing a worker does not
 * fail a healthy node. While a check is open, its row records what is still missing.
 */
export function healthValidation({ db, log }: Services, evaluators: ChainEvaluators): Reconciler {
  let nextMs = INTERVAL_MS;
  let workedMs = 0;
  return {
    name: 'health-validation',
    /** Shortened when a check's wait ends before the next regular run. */
    get intervalMs() {
      return nextMs;
    },
    wokenBy: READINGS_CHANNEL,
    get restMs() {
      return Math.max(REST_MS, REST_TO_WORK * workedMs);
    },
    run: async (now) => {
      const began = performance.now();
      const waiting: { id: string; reasons: readonly Reason[] }[] = [];
      let ended = 0;
      nextMs = INTERVAL_MS;
      await recordBaselines(db, evaluators);
      const shared = { now: now.getTime(), silenceCountsFrom: await silenceCountsFrom(db, now) };
      const othersOf = new Map<string, { peers: PeerHeights | null; bystanders: Bystander[] }>();
      const controlsOf = new Map<string, Promise<readonly RolloutControl[]>>();
      for await (const validation of openValidations(db, now)) {
        const { rolloutId } = validation;
        const chain = await evaluators.of(validation.chainProfileId);
        const clock = { now: shared.now, maxBlockIntervalMs: maxBlockIntervalMs(chain) };
        const others = othersOf.get(rolloutId) ?? {
          peers: await loadPeerHeights(db, validation, clock),
          bystanders: await loadBystanders(db, validation, now),
        };
        othersOf.set(rolloutId, others);
        const input = inputOf(validation, chain, { ...shared, ...others });
        const controls = (): Promise<readonly RolloutControl[]> => {
          const loaded = controlsOf.get(rolloutId) ?? loadControls(db, rolloutId);
          controlsOf.set(rolloutId, loaded);
          return loaded;
        };
        const evaluated = await evaluate(db, validation, chain, input);
        const isCanceled =
          evaluated.kind === 'wait' && endsAtCancel(input) && effectiveControls(await controls()).cancel;
        const verdict = isCanceled
          ? withoutResult(evaluated.reasons)
          : await verdictOf(db, validation, evaluated, controls);
        if (verdict.kind === 'wait' || verdict.kind === 'stalled') {
          waiting.push({ id: validation.id, reasons: verdict.reasons });
          if (verdict.kind === 'wait' && verdict.until > shared.now)
            nextMs = Math.min(nextMs, verdict.until - shared.now);
          continue;
        }
        const watchMs = (chain?.health.watch_seconds ?? DEFAULT_WATCH_SECONDS) * 1000;
        if (!(await endValidation(db, validation, verdict, { input, watchMs }))) continue;
        ended += 1;
        const sentences = verdict.kind === 'failed' ? verdict.reasons.map(messageOf) : [];
        log.info(
          { validation_id: validation.id, node_id: validation.nodeId, verdict: verdict.kind, reasons: sentences },
          `health of ${validation.nodeName}: ${verdict.kind}`,
        );
      }
      await keepReasons(db, waiting);
      workedMs = performance.now() - began;
      return ended;
    },
  };
}

async function evaluate(
  db: Database,
  validation: OpenValidation,
  chain: KnownChain | null,
  seen: HealthInput,
): Promise<HealthVerdict> {
  const asSeen = evaluateHealth(seen);
  const input = (await afterUnseenTakeover(db, validation, seen, asSeen)) ?? seen;
  const verdict = input === seen ? asSeen : evaluateHealth(input);
  // Without a profile only the process is checked, which can fail a node but is not enough to pass it.
  if (verdict.kind === 'healthy' && chain === null) return { kind: 'stalled', reasons: [reason('profile_missing')] };
  const { isSentry, isRollback, kind } = input.policy;
  if (verdict.kind === 'healthy' && isSentry && !isRollback && kind !== 'fork') {
    const validatorDoubt = await loadValidatorDoubt(db, validation, new Date(input.now));
    if (validatorDoubt) return evaluateHealth({ ...input, validatorDoubt });
  }
  if (verdict.kind !== 'failed') return verdict;
  // These can only prevent a failure, so the many checks that go well need no query for them.
  const oneWayData = await loadOneWayData(db, validation, chain, new Date(input.now));
  const sentriesAwayAt = isSentry ? null : await loadSentriesAwayAt(db, validation, new Date(input.now));
  return evaluateHealth({ ...input, sentriesAwayAt, policy: { ...input.policy, ...(oneWayData && { oneWayData }) } });
}

/** A stalled check stays stalled until it passes or fails. Its rollout has paused, and an operator may resolve it. */
async function verdictOf(
  db: Database,
  validation: OpenValidation,
  verdict: HealthVerdict,
  controls: () => Promise<readonly RolloutControl[]>,
): Promise<HealthVerdict> {
  if (verdict.kind === 'healthy' || verdict.kind === 'failed') return verdict;
  const { stalledAt } = validation;
  if (stalledAt === null) {
    if (verdict.kind === 'stalled') await markStalled(db, validation, verdict);
    return verdict;
  }
  if (verdict.kind === 'stalled') await escalateStall(db, validation, verdict);
  const stalled = { kind: 'stalled', reasons: verdict.reasons } as const;
  return answerToStall(stalled, { ...validation, stalledAt }, await controls());
}
