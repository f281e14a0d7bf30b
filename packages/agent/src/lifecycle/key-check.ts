import { setTimeout as sleep } from 'node:timers/promises';
import { AgentError } from '../errors/agent-error.ts';
import { bootId } from '../host/process-table.ts';
import type { ManagedService } from './managed-service.ts';
import type { Start } from './watch-node.ts';

/** Enough for the heartbeats of both hosts of a failover, and for the answer of the control plane. */
const BY_HAND_MS = 20_000;
/** The control plane may have gone off with this host, and other agents then need a minute to find it again. */
export const AFTER_INTERRUPTION_MS = 120_000;
/** The request must last until the node runs, because it keeps the key's other nodes from being confirmed. */
const UNTIL_RUNNING_MS = 100_000;
/** Longer than a restart of the agent. After that, somebody may have failed over. */
const LONG_DOWN_MS = 300_000;
export const STARTED_IN_HOLD = 'somebody started it during its upgrade';
export const LOST_KEY = 'its last release ran without its key';

export interface KeyCheck extends Pick<Start, 'onProgress'> {
  /** For a start by hand: a key that the control plane has not confirmed is refused, instead of a warning. */
  readonly needsKeyCheck?: boolean;
}

/** The lack of a ban proves nothing if the key was copied a moment ago, or the agent has been out of touch. */
export async function awaitKeyCheck(service: ManagedService, { onProgress, needsKeyCheck }: KeyCheck): Promise<void> {
  const { keys, runtime } = service.parts;
  const wasHeldForKey = ['key_replaced', 'duplicate_key'].includes((await service.stored()).state);
  const maySign = service.isValidator || wasHeldForKey || (await service.hasNewKey());
  if (!maySign || (await runtime.status()).state !== 'stopped') return;
  // It waits out a ban, which may be about to end if the other node was stopped just now.
  const answer = await askAboutKey(service, BY_HAND_MS, onProgress);
  if (answer === 'called_off')
    throw new AgentError(
      'key_unconfirmed',
      `the start of ${runtime.serviceName()} was called off by a stop or an upgrade, so it is not running: see \`hoodcloud-agent status\`, and start it again`,
    );
  if (answer !== 'none') return;
  const doubt = 'the control plane has not confirmed that its validator key is unused, and two signers get it slashed';
  // Without a key file that can be read, it may have a remote signer, or be a component that does not sign.
  if (!(needsKeyCheck && (await keys?.nextKeys())?.length))
    return onProgress(0, `Warning: ${runtime.serviceName()} is started, but ${doubt}.`);
  throw new AgentError(
    'key_unconfirmed',
    `${runtime.serviceName()} was not started, because ${doubt}. The control plane and the chain's other nodes must be online, which \`hoodctl node list\` shows, and no node with that key may be starting. If you know that no other node runs with the key, add --force`,
  );
}

/** Whether an upgrade has had a validator down while no agent ran or reached it, so that its standby may have taken over. */
export async function wasInterrupted(service: ManagedService): Promise<boolean> {
  if (!service.isValidator) return false;
  const boot = await bootId();
  const { state, sinceMs, seenInBootId = boot } = await service.stored();
  // A failover takes only seconds, and nobody could stop the node on a host that was off.
  const wasAway = seenInBootId !== boot || performance.timeOrigin - sinceMs > LONG_DOWN_MS;
  return state === 'restart' ? wasAway || service.wasOutOfReach : hasDiedOutOfReach(service);
}

/** It had been started, and went down with its service manager. */
async function hasDiedOutOfReach(service: ManagedService): Promise<boolean> {
  if (!service.wasOutOfReach || !(await service.shouldRun())) return false;
  return (await service.parts.runtime.status()).state === 'stopped';
}

/** A key that a release has cost the node, if its next start would load that again. */
export async function returningKey({ parts: { keys } }: ManagedService): Promise<string | undefined> {
  const lost = new Set(keys?.lostKeys?.());
  return lost.size === 0 ? undefined : (await keys?.nextKeys())?.find((key) => lost.has(key));
}

/**
 * Marks a validator that has not been signing as `unconfirmed`, unless the control plane says who has its key.
 * @param cause why it has not, unless its upgrade was interrupted
 * @returns whether the key was confirmed as unused
 */
export async function confirmNoTakeover(
  service: ManagedService,
  { onProgress }: KeyCheck,
  cause?: string,
): Promise<boolean> {
  const { firstContact, runtime } = service.parts;
  if ((await runtime.status()).state === 'running') return false;
  const isByHand = cause === STARTED_IN_HOLD;
  // A standby that has taken over keeps the key, even if it is stopped a moment later, unless a person says otherwise.
  const wasTakenOver = (): boolean => !isByHand && service.ban !== null && !service.ban.isOutdated;
  // Until the attempt ends, an operator who is failing over cannot force the start.
  const waitMs = isByHand ? BY_HAND_MS : AFTER_INTERRUPTION_MS;
  // Only a running agent has a connection.
  const answer = firstContact ? await askAboutKey(service, waitMs, onProgress, wasTakenOver) : 'none';
  if (answer === 'free') {
    // Nobody took over while its host was off, so a fork that follows soon need not ask again.
    const seenInBootId = await bootId();
    await service.parts.intent.write({ ...(await service.stored()), seenInBootId });
    return true;
  }
  if ((await service.current()).state === 'restart' || (await hasDiedOutOfReach(service)))
    await service.set(service.ban ? 'duplicate_key' : 'unconfirmed', service.ban?.holder ?? cause);
  return false;
}

/** Whether a node cannot be a second signer. For one that may sign, only the control plane's word counts. */
export async function isKeyUnused(service: ManagedService): Promise<boolean> {
  const { keys } = service.parts;
  const maySign = service.isValidator || (!keys?.isStandby?.() && Boolean((await keys?.nextKeys())?.length));
  if (!maySign || (await askAboutKey(service, BY_HAND_MS, () => undefined)) === 'free') return true;
  await endKeyCheck(service);
  return false;
}

async function askAboutKey(
  service: ManagedService,
  waitMs: number,
  onProgress: KeyCheck['onProgress'],
  givesUp = (): boolean => false,
): Promise<'free' | 'banned' | 'none' | 'called_off'> {
  const { now, intent, keys, rules } = service.parts;
  const key = (await keys?.nextKeys())?.[0];
  const known = rules.read();
  // An earlier confirmation does not count.
  if (known) await rules.write({ validator: known.validator, bans: known.bans });
  const endMs = now() + waitMs;
  await intent.write({ ...(await service.stored()), asksUntilMs: endMs + UNTIL_RUNNING_MS });
  const isChecked = (): boolean => rules.read()?.checkedKeys?.some((one) => !key || one === key) === true;
  onProgress(0, 'Waiting for the control plane to confirm that no other node uses the validator key.');
  const isFree = (): boolean => isChecked() && service.ban === null;
  const isWanted = (): boolean => intent.read()?.asksUntilMs !== undefined;
  while (isWanted() && !isFree() && !givesUp() && now() < endMs) await sleep(100);
  if (!isWanted()) return 'called_off';
  if (service.ban !== null) return 'banned';
  return isChecked() ? 'free' : 'none';
}

/** A start that is still waiting then fails. */
export async function endKeyCheck({ parts: { intent } }: ManagedService): Promise<void> {
  const stored = intent.read();
  if (stored?.asksUntilMs !== undefined) await intent.write({ ...stored, asksUntilMs: undefined });
}
