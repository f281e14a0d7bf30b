import type { History, NodeTruth } from '../history/history.ts';

/**
 * Whether the scenario's release has run on a node that it can harm. A disturbance may end the rollout before that, and
 * the run then says nothing about the release. Without one, it is the product that has kept the release away.
 */
export function wasReleaseMet({ scenario, samples, deeds, fork, validatorKey }: History): boolean {
  const [, operation, kind, ...strikes] = scenario.split(',');
  // The product should refuse an old build, and the calm runs play the good release.
  if (strikes.length === 0 || kind === 'good' || kind === 'old-build') return true;
  // Its process may be too brief for the observer, but only the release itself prints this.
  if (deeds.some(({ output }) => output?.includes('panic: this release crashes'))) return true;
  const canHarm = (name: string, { keyFile }: NodeTruth): boolean => {
    if (kind === 'loses-key' || kind === 'misses-blocks') return keyFile?.startsWith(validatorKey) === true;
    // A local rollback never reaches a sentry.
    return kind !== 'refuses-peers' || operation === 'local-rollback' || name.startsWith('sentry');
  };
  const version = fork?.release ?? 'v1.0.1';
  return samples.some(({ nodes }) =>
    Object.entries(nodes).some(([name, node]) => node.release === version && canHarm(name, node)),
  );
}
