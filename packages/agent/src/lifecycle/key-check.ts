import { setTimeout as sleep } from 'node:timers/promises';
import { AgentError } from '../errors/agent-error.ts';
import type { ManagedService } from './managed-service.ts';
import type { Start } from './watch-node.ts';

/** Enough for the heartbeats of both hosts of a failover, and for the answer of the control plane. */
const KEY_CHECK_MS = 20_000;
/** The request must last until the node runs, because it keeps the key's other nodes from being confirmed. */
const REQUEST_MS = 120_000;

export interface KeyCheck extends Pick<Start, 'onProgress'> {
  /** For a start by hand: a key that the control plane has not confirmed is refused, instead of a warning. */
  readonly needsKeyCheck?: boolean;
}

/** The lack of a ban proves nothing if the key was copied a moment ago, or the agent has been out of touch. */
export async function awaitKeyCheck(service: ManagedService, { onProgress, needsKeyCheck }: KeyCheck): Promise<void> {
  const { now, intent, keys, rules, runtime } = service.parts;
  const wasHeldForKey = ['key_replaced', 'duplicate_key'].includes((await service.stored()).state);
  const maySign = service.isValidator || wasHeldForKey || (await service.hasNewKey());
  if (!maySign || (await runtime.status()).state !== 'stopped') return;
  const key = (await keys?.nextKeys())?.[0];
  const known = rules.read();
  // An earlier confirmation does not count.
  if (known) await rules.write({ validator: known.validator, bans: known.bans });
  await intent.write({ ...(await service.stored()), asksUntilMs: now() + REQUEST_MS });
  const isChecked = (): boolean => rules.read()?.checkedKeys?.some((one) => !key || one === key) === true;
  const endMs = now() + KEY_CHECK_MS;
  onProgress(0, 'Waiting for the control plane to confirm that no other node uses the validator key.');
  const isWanted = (): boolean => intent.read()?.asksUntilMs !== undefined;
  // A ban may be about to end, if the other node was stopped just now.
  while (isWanted() && !(isChecked() && service.ban === null) && now() < endMs) await sleep(100);
  if (!isWanted())
    throw new AgentError('key_unconfirmed', `the start of ${runtime.serviceName()} was called off by another command`);
  if (isChecked() || service.ban !== null) return;
  const doubt = 'the control plane has not confirmed that its validator key is unused, and two signers get it slashed';
  // Without a key file that can be read, it may have a remote signer, or be a component that does not sign.
  if (!(needsKeyCheck && key)) return onProgress(0, `Warning: ${runtime.serviceName()} is started, but ${doubt}.`);
  throw new AgentError(
    'key_unconfirmed',
    `${runtime.serviceName()} was not started, because ${doubt}. The agents of all nodes with that key must be online, and no other may be starting. If you know that no other node runs with the key, add --force`,
  );
}

/** A start that is still waiting then fails. */
export async function endKeyCheck({ parts: { intent } }: ManagedService): Promise<void> {
  const stored = intent.read();
  if (stored) await intent.write({ ...stored, asksUntilMs: undefined });
}
