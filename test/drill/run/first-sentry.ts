import { SENTRIES } from '../lab/fleet.ts';
import type { Run } from './run.ts';

/**
 * Strikes as soon as one sentry runs the release, whichever the rollout has chosen.
 * @param strike gets the name of the other sentry
 * @returns the end of the disturbance
 */
export function afterFirstSentry(run: Run, strike: (other: string) => Promise<unknown>): () => Promise<unknown> {
  const unchanged = (): string[] => SENTRIES.filter((name) => run.latest.nodes[name]?.release !== 'v1.0.1');
  let isOver = false;
  const outage = run
    .sees(run.patienceSeconds, () => isOver || unchanged().length === 1)
    .then(() => {
      const [other, ...more] = unchanged();
      if (other === undefined || more.length > 0) throw new Error('no sentry was upgraded');
      return strike(other);
    });
  outage.catch(() => undefined); // its end reports the error
  return () => {
    isOver = true;
    return outage;
  };
}
