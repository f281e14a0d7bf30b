import { reason } from '../reasons/reasons.ts';
import { bareSha256 } from '../release/checksum.ts';
import { isHalted } from './chain-height.ts';
import type { HealthCriterion, HealthInput, HealthReading } from './health-input.ts';
import { SAME_NODE_CRITERIA } from './same-node.ts';

/** Whether the runtime shows a main process and calls it active. */
export function hasMainProcess({ active, mainPid, crashed }: HealthReading): boolean {
  return active && crashed !== true && mainPid !== null && mainPid !== 0;
}

/** Whether the running executable is the one that was installed. */
export function runsExpectedVersion({ runningSha256 }: HealthReading, expected: string | null): boolean {
  if (runningSha256 === null) return false;
  return expected === null || bareSha256(runningSha256) === bareSha256(expected);
}

/**
 * On a halted chain no node advances or is ready, and none is failed for that. Only a node that the rollout has not
 * changed is evidence of a halt, since the upgraded ones may all have the same fault.
 */
function chainHalted({ chain, peers, now }: HealthInput): boolean {
  return peers?.untouchedGrewAt != null && isHalted(chain, now);
}

function newlyDown({ othersDown = [] }: HealthReading, { baseline }: HealthInput): readonly string[] {
  return othersDown.filter((name) => !baseline?.othersDown.includes(name));
}

/** An unknown value fails if the chain defines an expression for it. */
const OWN_CRITERIA = {
  main_process: {
    fails: (reading) => !hasMainProcess(reading),
    reasonOf: () => reason('no_main_process', { seconds: 0 }),
  },
  expected_version: {
    fails: (reading, { expectedSha256 }) => hasMainProcess(reading) && !runsExpectedVersion(reading, expectedSha256),
    reasonOf: ({ runningSha256 }, { expectedSha256 }) =>
      reason('wrong_version_running', { actual: runningSha256 ?? 'unknown', expected: expectedSha256 ?? 'known' }),
  },
  application: {
    fails: ({ applicationHealth }) => applicationHealth === 'critical',
    reasonOf: () => reason('application_critical'),
  },
  regressed: {
    fails: ({ applicationHealth }, { baseline, policy }) =>
      applicationHealth === 'degraded' && baseline?.healthy === true && !policy.toleratesDegraded,
    reasonOf: ({ unmetRules }) =>
      reason('health_regressed', unmetRules ? { rule: `Not met: ${unmetRules.join('; and ')}.` } : {}),
  },
  runtime_check: {
    fails: ({ runtimeHealth }, { baseline }) => runtimeHealth === 'unhealthy' && baseline?.runtimeHealthy !== false,
    reasonOf: () => reason('container_unhealthy'),
  },
  other_components: {
    fails: (reading, input) => newlyDown(reading, input).length > 0,
    reasonOf: (reading, input) => reason('other_component_down', { binary: newlyDown(reading, input).join(', ') }),
  },
  application_known: {
    fails: ({ applicationHealth }, { policy }) => policy.checksApplication && applicationHealth === 'unknown',
    reasonOf: () => reason('application_unknown'),
  },
  sync: {
    // A height that was growing is tracked from the node's start instead, so that its downtime is not a stall.
    fails: ({ syncStatus }, input) => syncStatus === 'stalled' && !input.baseline?.heightGrowing && !chainHalted(input),
    reasonOf: ({ height }) => reason('sync_stalled', { height: height ?? 'unknown' }),
  },
  sync_known: {
    fails: ({ syncStatus }, { policy }) => policy.checksSync && syncStatus === 'unknown',
    reasonOf: () => reason('sync_unknown'),
  },
  ready: {
    fails: ({ ready }, input) =>
      input.policy.checksReady && ready !== true && input.baseline?.ready !== false && !chainHalted(input),
    reasonOf: ({ ready }) =>
      reason('not_ready', { ready: ready === null ? 'unknown: its metrics are missing' : 'false' }),
  },
  probe: {
    fails: (reading, input): boolean =>
      Boolean(reading.probeError) &&
      (['application_known', 'sync_known', 'ready'] as const).some((name) => CRITERIA[name].fails(reading, input)),
    reasonOf: ({ probeError }) => reason('probe_failed', { cause: probeError ?? 'unknown' }),
  },
} as const satisfies Readonly<Record<string, HealthCriterion>>;

export type HealthCriterionName = keyof typeof OWN_CRITERIA | keyof typeof SAME_NODE_CRITERIA;

/** What one reading must show, in the order in which failures are reported. */
export const CRITERIA: Readonly<Record<HealthCriterionName, HealthCriterion>> = {
  ...OWN_CRITERIA,
  ...SAME_NODE_CRITERIA,
};
const HEALTH_CRITERIA = Object.keys(CRITERIA) as HealthCriterionName[];

/** Names of the criteria that the reading fails. */
export function failingCriteria(reading: HealthReading, input: HealthInput): HealthCriterionName[] {
  return HEALTH_CRITERIA.filter((name) => CRITERIA[name].fails(reading, input));
}
