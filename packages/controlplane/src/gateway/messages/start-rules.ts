import { create } from '@bufbuild/protobuf';
import { Operation, type StartRules, StartRulesSchema, type UpgradePayload } from '@hoodcloud/contracts/wire/agent-v1';
import type { Db } from '../../db/database.ts';
import { OFFLINE_AFTER_MS, silenceCountsFrom } from '../../nodes/liveness.ts';
import { type HolderBan, loadSharedKeys, startBansOf } from '../../nodes/shared-keys.ts';
import { checkedKeysOf, loadStartRequests } from '../../nodes/start-requests.ts';
import type { AgentStream } from '../sessions/agent-stream.ts';
import type { StreamRegistry } from '../sessions/stream-registry.ts';

/** Less than a heartbeat's interval, so that it adds little to the time in which a failover is unknown. */
export const START_RULES_MS = 2_000;

/** Tells the agents of this gateway which of their components must not be started. One load serves all of them. */
export class StartRulesRelay {
  readonly #db: Db;
  readonly #streams: StreamRegistry;
  #bans = new Map<string, HolderBan[]>();
  #checked = new Map<string, string[]>();
  /** Epoch milliseconds by which every agent has had time to report after the last outage. */
  #allHeardBy = 0;
  #loadedAtMs = Number.NEGATIVE_INFINITY;
  #loading: Promise<void> | null = null;

  constructor(db: Db, streams: StreamRegistry) {
    this.#db = db;
    this.#streams = streams;
  }

  /** Sends every ban and confirmation again, because a host forgets one when a person starts its node. */
  refresh(): Promise<void> {
    this.#loading ??= this.#load().finally(() => {
      this.#loading = null;
    });
    return this.#loading;
  }

  /** For a welcome. It rejects rather than lift a ban that it could not read. */
  async of(nodeId: string, isValidator: boolean): Promise<StartRules> {
    if (performance.now() - this.#loadedAtMs > 2 * START_RULES_MS) await this.refresh();
    return this.#rulesOf(nodeId, isValidator || this.#bans.has(nodeId));
  }

  /** Why an agent that knows no bans must not get this command; null if it may. */
  refusal(stream: AgentStream, { binaryName, operation }: UpgradePayload): string | null {
    const ban = this.#bans.get(stream.nodeId)?.find((one) => one.binaryName === binaryName);
    const mayStart = operation === Operation.UPGRADE || operation === Operation.COMPENSATE;
    if (ban === undefined || !mayStart || knowsRules(stream)) return null;
    return `${ban.holder} has loaded the same validator key, and this agent is too old to keep its node down. Upgrade the agent first.`;
  }

  async #load(): Promise<void> {
    const before = this.#bans;
    // In this order, a node that has stopped asking is seen to run.
    const [requests, shared] = [await loadStartRequests(this.#db), await loadSharedKeys(this.#db)];
    this.#allHeardBy = (await silenceCountsFrom(this.#db, new Date())) + OFFLINE_AFTER_MS;
    this.#bans = startBansOf(shared);
    this.#checked = checkedKeysOf(requests, shared);
    this.#loadedAtMs = performance.now();
    for (const nodeId of new Set([...before.keys(), ...this.#bans.keys(), ...this.#checked.keys()])) {
      const stream = this.#streams.ofNode(nodeId);
      const isUnchanged = before.get(nodeId)?.length === 0 && this.#bans.get(nodeId)?.length === 0;
      if (stream && knowsRules(stream) && (!isUnchanged || this.#checked.has(nodeId)))
        stream.send({ case: 'startRules', value: this.#rulesOf(nodeId, true) });
    }
  }

  #rulesOf(nodeId: string, validator: boolean): StartRules {
    return create(StartRulesSchema, {
      validator,
      bans: (this.#bans.get(nodeId) ?? []).map((ban) => ({
        ...ban,
        holderSeenMsAgo: Date.now() - (ban.holderSeenAt ?? 0),
      })),
      checkedKeys: this.#checked.get(nodeId) ?? [],
      reconnectingMs: Math.max(0, this.#allHeardBy - Date.now()),
    });
  }
}

export function knowsRules({ capabilities }: AgentStream): boolean {
  return capabilities.includes('start_rules');
}
