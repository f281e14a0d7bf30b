import { create } from '@bufbuild/protobuf';
import { Operation, type StartRules, StartRulesSchema, type UpgradePayload } from '@hoodcloud/contracts/wire/agent-v1';
import type { Db } from '../../db/database.ts';
import {
  type HolderBan,
  type KeysAtRest,
  loadKeysAtRest,
  loadSharedKeys,
  startBansOf,
} from '../../nodes/shared-keys.ts';
import type { AgentStream } from '../sessions/agent-stream.ts';
import type { StreamRegistry } from '../sessions/stream-registry.ts';

/** Less than a heartbeat's interval, so that it adds little to the time in which a failover is unknown. */
export const START_RULES_MS = 2_000;

/** Tells the agents of this gateway which of their components must not be started. One load serves all of them. */
export class StartRulesRelay {
  readonly #db: Db;
  readonly #streams: StreamRegistry;
  #bans = new Map<string, HolderBan[]>();
  #atRest = new Map<string, KeysAtRest>();
  #loadedAtMs = Number.NEGATIVE_INFINITY;
  #loading: Promise<void> | null = null;

  constructor(db: Db, streams: StreamRegistry) {
    this.#db = db;
    this.#streams = streams;
  }

  /** Sends the rules of every banned or stopped signer again, because a host forgets them when a person starts its node. */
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
    const [before, wereAtRest] = [this.#bans, this.#atRest];
    // In this order, the bans cover every key that is called checked.
    [this.#atRest, this.#bans] = [await loadKeysAtRest(this.#db), startBansOf(await loadSharedKeys(this.#db))];
    this.#loadedAtMs = performance.now();
    for (const nodeId of new Set([before, this.#bans, wereAtRest, this.#atRest].flatMap((one) => [...one.keys()]))) {
      const stream = this.#streams.ofNode(nodeId);
      const [bans, then, now] = [this.#bans.get(nodeId), wereAtRest.get(nodeId), this.#atRest.get(nodeId)];
      const isUnchanged = !bans?.length && before.get(nodeId)?.length === bans?.length && !then && !now;
      const isValidator = before.has(nodeId) || bans !== undefined || (now ?? then)?.isValidator === true;
      if (stream && knowsRules(stream) && !isUnchanged)
        stream.send({ case: 'startRules', value: this.#rulesOf(nodeId, isValidator) });
    }
  }

  #rulesOf(nodeId: string, validator: boolean): StartRules {
    return create(StartRulesSchema, {
      validator,
      bans: this.#bans.get(nodeId) ?? [],
      checkedKeys: this.#atRest.get(nodeId)?.keys ?? [],
    });
  }
}

function knowsRules({ capabilities }: AgentStream): boolean {
  return capabilities.includes('start_rules');
}
