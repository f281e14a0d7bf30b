import { AgentError } from '../../errors/agent-error.ts';
import type { ActionParams, HostDifference, UpgradeAction } from '../executor/action.ts';

type HostCheck = Pick<ActionParams, 'hostDifferences' | 'healthProbes' | 'atFork' | 'configFiles' | 'takesCheckpoint'>;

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

function dooms({ breaks }: HostDifference, { healthProbes, configFiles, takesCheckpoint }: HostCheck): boolean {
  // An upgrade that rewrites the unit decides by itself what the next start runs.
  if (configFiles.some(({ path }) => /\.service(\.d\/|$)/.test(path))) return false;
  if (breaks === 'health') return healthProbes !== undefined;
  if (breaks === 'probe') return (healthProbes?.requiredSeries.length ?? 0) > 0;
  return breaks === 'install' || (breaks === 'checkpoint' && takesCheckpoint === true);
}
