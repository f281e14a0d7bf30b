import { AgentError } from '../../errors/agent-error.ts';
import { metricNameOf, probeOf, selectSamples } from '../../probes/component-probes.ts';
import type { ActionParams, UpgradeAction } from '../executor/action.ts';

export type ProbeCheck = Pick<ActionParams, 'probes' | 'healthProbes' | 'before' | 'configFiles' | 'atFork'>;

/** Makes the probe check part of the first action, so that a refusal comes before any download or backup. */
export function withProbeCheck(action: UpgradeAction): UpgradeAction {
  return {
    ...action,
    check: async (params) => {
      const found = await action.check?.(params);
      return { ...found, notes: [...(found?.notes ?? []), ...(await checkProbes(params))] };
    },
    execute: async (params) => {
      // After a power loss the node is starting again, and the agent has forgotten what it reported before.
      if (!params.inDoubt) await checkProbes(params);
      await action.execute(params);
    },
  };
}

/**
 * Refuses to stop a node whose health check could only fail, because it needs a value that the node has never given. A
 * node that gave it earlier, is not running or is at a fork may be upgraded: the release may be its fix.
 * @returns notes for the plan
 * @throws AgentError `probe_unmatched`
 */
export async function checkProbes({
  probes,
  healthProbes,
  before,
  configFiles,
  atFork,
}: ProbeCheck): Promise<string[]> {
  if (probes === undefined || healthProbes === undefined || atFork) return [];
  const { probes: wanted, requiredSeries, timeoutMs } = healthProbes;
  const unproven = requiredSeries.filter((selector) => !probes.hasMatched(selector, wanted));
  if (unproven.length === 0) return [];
  const metricNames = unproven.map(metricNameOf);
  const { samples, error, valueErrors } = await probes.read({ metricNames, probes: wanted, probeTimeoutMs: timeoutMs });
  const missing = unproven.filter((selector) => selectSamples(samples, selector).length === 0);
  if (missing.length === 0) return [];

  const byName = new Map(Object.entries(valueErrors));
  const causes = missing.map((one) => byName.get(metricNameOf(one)) ?? (error || `the node has no series ${one}`));
  const problem = `the health check needs ${missing.join(', ')}, which the node has never reported: ${[...new Set(causes)].join('; ')}`;
  // Most nodes serve no metrics until their config says so, which this upgrade may do.
  const mayAppear = configFiles.length > 0 && missing.every((one) => probeOf(metricNameOf(one), wanted) === undefined);
  if (before.mainPid === null || before.crashed || mayAppear) return [problem];
  throw new AgentError(
    'probe_unmatched',
    `${problem}. Correct profile.yaml or agent.yaml; if only the new version reports it, set health.check_before_stop: false`,
  );
}
