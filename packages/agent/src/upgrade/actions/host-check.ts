import { inspect } from 'node:util';
import { AgentError } from '../../errors/agent-error.ts';
import type { ActionParams, HostDifference, UpgradeAction } from '../executor/action.ts';

type HostCheck = Pick<
  ActionParams,
  'hostDifferences' | 'healthProbes' | 'probes' | 'atFork' | 'configFiles' | 'takesCheckpoint'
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
  const differences = check.atFork ? [] : ((await check.hostDifferences?.()) ?? []);
  const fatal = differences.filter((difference) => dooms(difference, check));
  if (fatal.length > 0) throw new AgentError('host_changed', fatal.map(({ text }) => text).join('; '));
  return differences.map(({ text }) => text);
}

function dooms(
  { breaks, port }: HostDifference,
  { healthProbes, configFiles, probes, takesCheckpoint }: HostCheck,
): boolean {
  // An upgrade that rewrites the unit, or sets the port, decides by itself what the next start does.
  if (configFiles.some(({ path }) => /\.service(\.d\/|$)/.test(path))) return false;
  const texts = configFiles.map(({ content, edit }) => `${Buffer.from(content)} ${inspect(edit, { depth: null })}`);
  if (texts.some((text) => text.split(/\D+/).includes(String(port)))) return false;
  if (breaks === 'health') return healthProbes !== undefined;
  // An endpoint that has never answered may be one that only the new version opens.
  if (breaks === 'probe')
    return healthProbes?.requiredSeries.some((one) => probes?.hasMatched(one, healthProbes.probes)) ?? false;
  return breaks === 'install' || (breaks === 'checkpoint' && takesCheckpoint === true);
}
