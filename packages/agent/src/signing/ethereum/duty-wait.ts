import { setTimeout as sleep } from 'node:timers/promises';
import { dueIn } from '@hoodcloud/domain/signing/attestations';
import { bestMoment, RESTART_MS } from '@hoodcloud/domain/signing/stop-moment';
import type { BeaconApi } from '../../probes/beacon-api.ts';
import { BeaconDuties } from '../../probes/beacon-duties.ts';
import type { MomentWait, MomentWaiting } from '../../upgrade/executor/action.ts';
import type { SigningSource } from '../signing-reader.ts';
import { type EthereumSigner, ethereumSigner } from './ethereum-reader.ts';
import { listKeys } from './loaded-keys.ts';

const QUESTIONS_MS = 10_000;
/** With more validators than this for each slot of an epoch, hardly any slot is free of attestations. */
const VALIDATORS_PER_SLOT = 4;

/**
 * Waits for the longest gap between the proposals and attestations of a node's Ethereum validators. They need every
 * component of the node, so the execution client waits too.
 */
export function dutyWait(source: SigningSource): MomentWait | null {
  const beacon = signersOf(source)[0]?.beacon;
  return beacon ? async (waiting) => awaitGap(beacon, (await validatorKeys(source)) ?? [], waiting) : null;
}

/**
 * The validators that the node's clients have loaded, or else those in agent.yaml; null if nothing names them.
 * @throws ProbeFailure
 */
export async function validatorKeys(source: SigningSource): Promise<readonly string[] | null> {
  const lists = await Promise.all(
    signersOf(source).map(async ({ keymanagers, ids }) =>
      keymanagers.size > 0 ? (await listKeys(keymanagers)).all : ids,
    ),
  );
  return lists.every((list) => list === null) ? null : lists.flatMap((list) => list ?? []);
}

function signersOf({ component, siblings, probes }: SigningSource): EthereumSigner[] {
  const node = [component, ...siblings];
  return node.flatMap(
    (one) => ethereumSigner({ component: one, siblings: node.filter((other) => other !== one), probes }) ?? [],
  );
}

async function awaitGap(beacon: BeaconApi, ids: readonly string[], waiting: MomentWaiting): Promise<void> {
  const limit = AbortSignal.any([waiting.signal, AbortSignal.timeout(QUESTIONS_MS)]);
  const clock = await beacon.clock(limit);
  const epoch = Math.floor((Date.now() - clock.genesisMs) / clock.epochMs);
  const indices = dueIn(epoch, await beacon.validators(ids, limit));
  if (indices.length === 0) return;
  const duties = new BeaconDuties(beacon);
  const hasGaps = indices.length <= (VALIDATORS_PER_SLOT * clock.epochMs) / clock.slotMs;
  const [windows, attestations] = await Promise.all([
    duties.windows(indices, { marginMs: 0, syncCommittee: false }, Date.now(), limit),
    hasGaps ? duties.attestations(indices, epoch, clock, limit) : [],
  ]);
  // Proposers that are not known yet have an empty window, which is not worth a wait.
  const proposals = windows.filter(({ from, until }) => from < until);
  const now = Date.now();
  // Each validator attests once more in the epoch after the next, at a time that is not known yet.
  const unknown = hasGaps ? [{ from: clock.genesisMs + (epoch + 2) * clock.epochMs, until: Infinity }] : [];
  const range = { now, latest: now + waiting.leftMs(), restart: RESTART_MS };
  const moment = bestMoment([proposals, [...attestations, ...unknown]], range);
  const last = [...proposals, ...attestations].find(({ until }) => until === moment);
  while (last !== undefined && Date.now() < moment) {
    waiting.report(last.what);
    await sleep(Math.min(moment - Date.now(), 1_000), undefined, { signal: waiting.signal });
  }
}
