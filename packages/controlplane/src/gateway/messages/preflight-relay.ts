import { create, toBinary } from '@bufbuild/protobuf';
import { type PreflightResult, PreflightResultSchema, PreflightSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { decodeUpgradePayload } from '@hoodcloud/contracts/wire/upgrade-payload-codec';
import {
  type DuePreflight,
  type PreflightAnswer,
  readPreflightCommands,
  storePreflightAnswers,
  takeDuePreflights,
} from '../../commands/preflight-store.ts';
import { batched } from '../../db/batched.ts';
import type { CommandDeliveryOptions } from './command-delivery.ts';

type PreflightRelayOptions = Pick<CommandDeliveryOptions, 'db' | 'log' | 'streams' | 'openPayload'>;

/**
 * Passes a plan's questions to the agents of this gateway and stores their answers. Nothing is retried: after a
 * failure the plan says that these hosts did not answer.
 */
export class PreflightRelay {
  readonly #options: PreflightRelayOptions;
  readonly #sendDue = batched(() => this.#send());
  readonly #store = batched((answers: PreflightAnswer[]) => storePreflightAnswers(this.#options.db, answers));

  constructor(options: PreflightRelayOptions) {
    this.#options = options;
  }

  /** A preflight was stored, or its notification may have been missed. */
  wake(): void {
    if (this.#options.streams.size === 0) return;
    this.#sendDue(null).catch((error: unknown) => this.#options.log.warn({ err: error }, 'could not send preflights'));
  }

  /** Stores an answer together with those of other agents. A failure is no reason to close the agent's stream. */
  async answer(nodeId: string, result: PreflightResult): Promise<void> {
    try {
      const encoded = Buffer.from(toBinary(PreflightResultSchema, result));
      await this.#store({ preflightId: result.preflightId, nodeId, result: encoded });
    } catch (error) {
      this.#options.log.warn({ err: error, node_id: nodeId }, 'could not store the result of a preflight');
    }
  }

  async #send(): Promise<void> {
    const { db, streams, openPayload } = this.#options;
    const due = new Map<string, DuePreflight[]>();
    for (const one of await takeDuePreflights(db, streams.nodeIds())) {
      const alike = due.get(one.commandId) ?? [];
      due.set(one.commandId, alike);
      alike.push(one);
    }
    for await (const { id, payload, withDiffs, expiresInMs } of readPreflightCommands(db, [...due.keys()])) {
      const upgrade = decodeUpgradePayload(openPayload(payload));
      const question = { upgrade, withDiffs, expiresInMs: Math.max(0, Math.ceil(expiresInMs)) };
      for (const { nodeId, preflightId } of due.get(id) ?? []) {
        streams.ofNode(nodeId)?.preflight(create(PreflightSchema, { ...question, preflightId }));
      }
    }
  }
}
