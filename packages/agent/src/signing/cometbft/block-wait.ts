import { setTimeout as sleep } from 'node:timers/promises';
import {
  type ConsensusView,
  canMissBlocks,
  consensusViewOf,
  proposalToAwait,
  STANDSTILL_MS,
} from '@hoodcloud/domain/signing/block-moment';
import { NodeFailure, SdkNode } from '../../governance/sdk-node.ts';
import type { MomentWait, MomentWaiting } from '../../upgrade/executor/action.ts';
import type { SigningSource } from '../signing-reader.ts';
import { cometbftEndpoint, type Status, statusOf } from './cometbft-reader.ts';

const POLL_MS = 100;
/** A vote leaves the node after up to 100 ms of gossip sleep and 100 ms of flush throttle, by CometBFT's defaults. */
const GOSSIP_MS = 300;

/**
 * Waits until a CometBFT validator has just voted for a block and is not about to propose one. The vote for the next
 * block counts until the one after it is proposed, so the restart then has almost two block intervals.
 */
export function blockWait(source: SigningSource): MomentWait | null {
  const endpoint = cometbftEndpoint(source);
  return endpoint && ((waiting) => awaitBlock(new SdkNode(endpoint), waiting));
}

async function awaitBlock(node: SdkNode, { signal, leftMs, report }: MomentWaiting): Promise<void> {
  let status = await readStatus(node, signal);
  if (!status.hasPower || status.catchingUp) return;
  let view = await readView(node, status, signal);
  if (view !== null && !canMissBlocks(view)) return;
  for (let proposal: number | null = null; ;) {
    const [before, hadVoted] = [status, view?.hasVoted];
    const standstillAt = (view?.startsAt ?? Date.now()) + STANDSTILL_MS;
    while (status.latest <= before.latest) {
      if (Date.now() > standstillAt) return;
      report(proposal === null ? `it has voted for block ${before.latest + 1}` : `it has proposed block ${proposal}`);
      await sleep(POLL_MS, undefined, { signal });
      status = await readStatus(node, signal);
    }
    view = await viewAfterVote(node, status, signal);
    // Without a view, right after a block is still the best guess.
    if (view === null) break;
    if (!view.hasVoted && !hadVoted) return;
    const blockMs = (status.blockTimeMs - before.blockTimeMs) / (status.latest - before.latest);
    proposal = Number.isNaN(blockMs) ? null : proposalToAwait(view, blockMs, leftMs());
    if (view.hasVoted && proposal === null) break;
  }
  await sleep(GOSSIP_MS, undefined, { signal });
}

/** `status` shows a block before the node has executed it, and the node's own vote may join the commit after that. */
async function viewAfterVote(node: SdkNode, status: Status, signal: AbortSignal): Promise<ConsensusView | null> {
  for (;;) {
    const view = await readView(node, status, signal);
    if (view === null || (view.height > status.latest && (view.hasVoted || !view.isBetweenBlocks))) return view;
    await sleep(2 * POLL_MS, undefined, { signal });
  }
}

async function readStatus(node: SdkNode, signal: AbortSignal): Promise<Status> {
  const status = statusOf(await node.call('status', {}, signal));
  if (typeof status === 'string') throw new NodeFailure(status);
  return status;
}

/** Null if a proxy refuses the method, or if the answer is too long because it holds a proposed block. */
async function readView(node: SdkNode, { address }: Status, signal: AbortSignal): Promise<ConsensusView | null> {
  return consensusViewOf(await node.call('dump_consensus_state', {}, signal), address);
}
