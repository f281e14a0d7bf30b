import { blockingDuty } from '@hoodcloud/domain/node/node-duty';
import type { BeaconDuty, VendorHook } from '@hoodcloud/domain/state/vendor-hook';
import { AgentError } from '../../errors/agent-error.ts';
import { BeaconApi, BeaconFailure } from '../../probes/beacon-api.ts';
import { BeaconDuties } from '../../probes/beacon-duties.ts';
import type { ActionParams } from '../executor/action.ts';

/** Why a node may not be stopped now. */
export interface Busy {
  /** Null if it is unknown when the node is free. */
  readonly freeInSeconds: number | null;
  readonly reason: string;
}

/**
 * Asks the beacon node whether the host's validators are free; null if they are. No answer counts as busy.
 * @throws AgentError `invalid_config` if agent.yaml lacks the endpoint or the validators
 */
export async function askBeacon(
  { name, timeoutMs }: VendorHook,
  duty: BeaconDuty,
  { probes, signal }: Pick<ActionParams, 'probes' | 'signal'>,
): Promise<Busy | null> {
  const lacks = (field: string) =>
    new AgentError('invalid_config', `the duty ${name} needs ${field} for this component in agent.yaml`);
  const validators = probes?.validators ?? null;
  if (validators === null) throw lacks('validators (or validators: [] if it has none)');
  if (validators.length === 0) return null;
  const endpoint = probes?.endpoint(duty.endpoint) ?? null;
  if (endpoint === null) throw lacks(`endpoints.${duty.endpoint}`);

  const beacon = new BeaconApi(duty.endpoint, endpoint, timeoutMs);
  const limit = AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]);
  try {
    const indices = (await beacon.validators(validators, limit)).map(({ index }) => index);
    if (indices.length === 0) throw new BeaconFailure('the beacon node knows none of the validators in agent.yaml');
    const windows = await new BeaconDuties(beacon).windows(indices, duty, Date.now(), limit);
    const now = Date.now();
    const found = blockingDuty(windows, now, duty.marginMs);
    return found && { freeInSeconds: Math.ceil((found.freeAt - now) / 1000), reason: found.first.what };
  } catch (error) {
    signal.throwIfAborted();
    if (!(error instanceof BeaconFailure)) throw error;
    return { freeInSeconds: null, reason: `its duties are unknown, because ${error.message}` };
  }
}
