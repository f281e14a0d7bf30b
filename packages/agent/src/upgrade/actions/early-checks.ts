import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { inspect } from 'node:util';
import { applies } from '@hoodcloud/domain/guards/guard-table';
import { AgentError } from '../../errors/agent-error.ts';
import { metricNameOf, probeOf, selectSamples } from '../../probes/component-probes.ts';
import type { ActionParams, ConfigFileToWrite, HostDifference, UpgradeAction } from '../executor/action.ts';
import { checkClient } from './client-check.ts';

/** After a reboot the command may arrive a moment before the node answers. */
const PATIENCE_MS = 6_000;
const RETRY_MS = 500;

export type ProbeCheck = Pick<ActionParams, 'probes' | 'healthProbes' | 'before' | 'purpose'>;

/** Makes the client and probe checks part of the first action, so that a refusal comes before any download or backup. */
export function withProbeCheck(action: UpgradeAction): UpgradeAction {
  return {
    ...action,
    check: async (params) => {
      const found = await action.check?.(params);
      return {
        ...found,
        notes: [...(found?.notes ?? []), ...(await checkClient(params)), ...(await checkProbes(params))],
      };
    },
    execute: async (params) => {
      await checkClient(params);
      // After a power loss the node is starting again, and the agent has forgotten what it reported before.
      if (!params.inDoubt) await requirePatiently(params);
      await action.execute(params);
    },
  };
}

/**
 * Finds the values that the health check needs and the node has never reported. A missing Prometheus series is only
 * noted, because existing profiles may be written for the series of the new version.
 * @returns notes for the plan
 * @throws AgentError `probe_unmatched`
 */
export async function checkProbes(check: ProbeCheck): Promise<string[]> {
  const problems = await Promise.all([requireProbeValues(check), neverReported(check, 'prometheus')]);
  return problems.filter((problem) => problem !== null);
}

async function requirePatiently(params: ActionParams): Promise<unknown> {
  const until = performance.now() + PATIENCE_MS;
  for (;;) {
    try {
      return await requireProbeValues(params);
    } catch (error) {
      if (performance.now() >= until) throw error;
      await sleep(RETRY_MS, undefined, { signal: params.signal });
    }
  }
}

/** A node that is not running cannot answer, and the release may be its fix, so its problem is only returned. */
async function requireProbeValues(check: ProbeCheck): Promise<string | null> {
  const problem = await neverReported(check, 'probes');
  if (problem === null || isDown(check)) return problem;
  const advice =
    'Correct profile.yaml or agent.yaml; if only the new version reports it, set health.check_before_stop: false';
  throw new AgentError('probe_unmatched', `${problem}. ${advice}`);
}

/** Null if nothing from this source is missing, or if the node is at a fork and must be swapped whatever it answers. */
async function neverReported(check: ProbeCheck, source: 'probes' | 'prometheus'): Promise<string | null> {
  const { probes, healthProbes, purpose } = check;
  if (probes === undefined || healthProbes === undefined || !applies('host_checks', purpose)) return null;
  const wanted = healthProbes.probes;
  const sourceOf = (selector: string) => (probeOf(metricNameOf(selector), wanted) ? 'probes' : 'prometheus');
  const unseen = healthProbes.requiredSeries.filter(
    (one) => sourceOf(one) === source && !probes.hasMatched(one, wanted),
  );
  if (unseen.length === 0) return null;
  const { samples, error, valueErrors } = await probes.read({
    metricNames: unseen.map(metricNameOf),
    probes: source === 'probes' ? wanted : [],
    probeTimeoutMs: healthProbes.timeoutMs,
  });
  const missing = unseen.filter((selector) => selectSamples(samples, selector).length === 0);
  if (missing.length === 0) return null;
  const byName = new Map(Object.entries(valueErrors));
  const causes = new Set(missing.map((one) => byName.get(one) ?? (error || `the metrics page has no series ${one}`)));
  // The agent forgets at its own restart what a node has reported.
  const lack = isDown(check) ? 'cannot be read while the node is down' : 'the node has never reported';
  return `the health check needs ${missing.join(', ')}, which ${lack}: ${[...causes].join('; ')}`;
}

function isDown({ before }: ProbeCheck): boolean {
  return before.mainPid === null || before.crashed === true;
}

type HostCheck = Pick<
  ActionParams,
  'hostDifferences' | 'healthProbes' | 'probes' | 'purpose' | 'configFiles' | 'takesCheckpoint'
>;

/** Makes the comparison with agent.yaml part of the first action, so that no node is restarted for nothing. */
export function withHostCheck(action: UpgradeAction): UpgradeAction {
  return {
    ...action,
    check: async (params) => {
      const notes = await checkHost(params);
      const found = await action.check?.(params);
      return { ...found, notes: [...(found?.notes ?? []), ...notes] };
    },
    execute: async (params) => {
      if (!params.inDoubt) await checkHost(params);
      await action.execute(params);
    },
  };
}

/**
 * A node at a fork is down anyway, so nothing may delay its swap.
 * @returns the differences that do not affect this upgrade, as notes for the plan
 * @throws AgentError `host_changed`
 */
export async function checkHost(check: HostCheck): Promise<string[]> {
  const differences = applies('host_checks', check.purpose) ? ((await check.hostDifferences?.()) ?? []) : [];
  const fatal = differences.filter((difference) => dooms(difference, check));
  if (fatal.length > 0) throw new AgentError('host_changed', fatal.map(({ text }) => text).join('; '));
  return differences.map(({ text }) => text);
}

function dooms(difference: HostDifference, check: HostCheck): boolean {
  const { breaks } = difference;
  const { healthProbes, configFiles, probes, takesCheckpoint, purpose } = check;
  if (configFiles.some((file) => resolves(file, difference))) return false;
  if (breaks === 'install' || breaks === 'checkpoint') return breaks === 'install' || takesCheckpoint === true;
  // A node that is not armed is certain to miss its fork, whereas a port can still be corrected while it is armed.
  if (purpose === 'arming' || healthProbes === undefined) return false;
  // An endpoint that has never answered may be one that only the new version opens.
  if (breaks === 'probe')
    return healthProbes.requiredSeries.some((one) => probes?.hasMatched(one, healthProbes.probes));
  return breaks === 'health';
}

/** Whether the upgrade writes the very port or path that agent.yaml expects, or restores the unit that had the path. */
function resolves({ path, content, edit, restoreFrom }: ConfigFileToWrite, { port, inUnit }: HostDifference): boolean {
  const text = `${Buffer.from(content)} ${inspect(edit, { depth: null })}`;
  if (port !== undefined) return text.split(/\D+/).includes(String(port));
  if (inUnit === undefined) return false;
  const units = [inUnit.unit, inUnit.unit.replace(/@.*\./, '@.')];
  if (!units.some((unit) => path.endsWith(`/${unit}`) || dirname(path).endsWith(`/${unit}.d`))) return false;
  return (
    restoreFrom !== undefined || (/ExecStart|Environment/.test(text) && text.split(/[\s='"]+/).includes(inUnit.path))
  );
}
