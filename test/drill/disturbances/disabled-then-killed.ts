import { failOver } from '../run/fail-over.ts';
import type { Disturbance } from '../run/scenario.ts';

/** A failover whose operator disables the validator, and kills it only after its agent has seen it running like that. */
export const disturbance: Disturbance = {
  moments: ['check'],
  hits: ['key', 'server'], // it needs the server, which would confirm the key for a restart
  forkOnly: true,
  circumstances: [],
  seconds: 0,
  async begin(run) {
    const { disable, failAndDisable } = run.fleet.runtime;
    await run.needs('the health check', ({ said }) => said?.rollout?.nodes.validator === 'validating', 60);
    await failOver(run, `${disable}; sleep 4; ${failAndDisable}`);
    return undefined;
  },
};
