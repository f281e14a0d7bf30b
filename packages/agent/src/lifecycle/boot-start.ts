import { withState } from '@hoodcloud/domain/guards/run-intent';
import { bootVerdict } from '@hoodcloud/domain/guards/start-at-boot';
import { banOnHost, type StartBan } from '@hoodcloud/domain/guards/start-ban';
import { bootId } from '../host/process-table.ts';
import { isMeantToRun, type RuntimeStatus } from '../runtime/contract/runtime-adapter.ts';
import { keepDown } from './keep-down.ts';
import { mainAgeMs } from './last-start.ts';
import type { ManagedService } from './managed-service.ts';

export interface KnownBans {
  /**
   * Those of the control plane's answers up to the first complete one, or null before any. Later answers do not do, because
   * the node may have loaded the key by then and count as its owner.
   */
  readonly firstBans: readonly StartBan[] | null;
  /** The complete answer has come. */
  readonly hasHeard: boolean;
  readonly storedBan: StartBan | null;
}

/** A node that may be a second signer still runs. */
export class StopFailed extends Error {
  constructor(cause: unknown) {
    super('could not stop a node that started at boot, although another node has loaded its validator key', { cause });
  }
}

/**
 * Stops a service that its host has started at boot although another node has taken over its key. It decides once for
 * each boot.
 * @returns `wait` if it must be called again
 * @throws StopFailed, and it must then be called again too
 */
export async function checkBootStart(
  service: ManagedService,
  { firstBans, hasHeard, storedBan }: KnownBans,
): Promise<ReturnType<typeof bootVerdict>> {
  const { binaryName, runtime, intent, now } = service.parts;
  const [stored, boot] = [await service.stored(), await bootId()];
  if (!service.canStayDown || stored.bootId === boot) return 'leave';
  const ban = (firstBans ?? [storedBan]).find(
    (one) => one?.binaryName === binaryName && !banOnHost(one, stored.startedAtMs).isOutdated,
  );
  const holder = ban?.holder ?? (stored.state === 'duplicate_key' ? stored.detail : undefined);
  const status = await runtime.status();
  const runsForMs = (await mainAgeMs(status)) ?? 0;
  // The hold of a stop that has failed must not make the process look like a person's start.
  const hasOutlivedStop = runsForMs > 0 && now() - runsForMs < (stored.stoppedAtBootMs ?? 0);
  const verdict = bootVerdict({
    isStartedByHost: hasOutlivedStop || (stored.bootId !== undefined && isStartedByHost(status)),
    runsForMs,
    isBanned: holder !== undefined,
    hasHeard,
  });
  if (verdict === 'stop') {
    await intent.write({
      ...withState(await service.stored(), 'duplicate_key', now(), holder),
      stoppedAtBootMs: hasOutlivedStop || diedWithHost(status, stored.startedAtMs) ? stored.stoppedAtBootMs : now(),
    });
    await keepDown(service).catch((cause: unknown) => {
      throw new StopFailed(cause);
    });
  }
  if (verdict !== 'wait') await intent.write({ ...(await service.stored()), bootId: boot });
  return verdict;
}

/** If one of several units stays down, it is probably the one that signs. */
function isStartedByHost(status: RuntimeStatus): boolean {
  return [status, ...(status.companions ?? [])].every(
    (unit) => isMeantToRun(unit) && !unit.held && unit.autostart !== 'disabled',
  );
}

/** A runtime records a start a moment after its process began, and no host reboots as quickly. */
const SAME_RUN_MS = 5_000;

/** Its last run is one that the agent saw before this boot, and nothing is about to start another. So it has signed nothing since. */
function diedWithHost({ autostart, endedRunBeganAtMs: began }: RuntimeStatus, seenStartMs = 0): boolean {
  return autostart === 'none' && began !== undefined && Math.abs(began - seenStartMs) < SAME_RUN_MS;
}
