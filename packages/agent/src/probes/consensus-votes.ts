import type { Probe } from '@hoodcloud/contracts/wire/agent-v1';
import { type ConsensusRound, consensusRoundOf } from '@hoodcloud/domain/fork/consensus-round';
import type { ComponentProbes } from './component-probes.ts';
import { query, valueAt } from './json-request.ts';

/** The heartbeat waits for the answer, and CometBFT gives none while it executes a block. */
const TIMEOUT_MS = 2_000;

/**
 * Reads the votes for the next block from a CometBFT node, which is recognised by the profile's `abci_info` probe.
 * @returns null for any other node, and when the votes can't be read. They are only shown, so that is no health problem.
 */
export async function readConsensusVotes(
  component: Pick<ComponentProbes, 'endpoint'>,
  probes: readonly Probe[],
): Promise<ConsensusRound | null> {
  const probe = probes.find(({ method, path }) => method === 'abci_info' || path === '/abci_info');
  const endpoint = probe && component.endpoint(probe.endpoint);
  if (!endpoint) return null;
  const call = async (method: string): Promise<unknown> => valueAt(await query(endpoint, method, TIMEOUT_MS), 'result');
  const [consensusState, status] = await Promise.all([call('consensus_state'), call('status')]);
  return consensusRoundOf(consensusState, status);
}
