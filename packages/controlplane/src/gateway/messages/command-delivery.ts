import { create, toBinary } from '@bufbuild/protobuf';
import {
  type Command,
  type CommandResult,
  CommandResultSchema,
  CommandSchema,
  CommandType,
  Outcome,
} from '@hoodcloud/contracts/wire/agent-v1';
import { MAX_MESSAGE_BYTES } from '@hoodcloud/contracts/wire/message-limits';
import { decodeUpgradePayload } from '@hoodcloud/contracts/wire/upgrade-payload-codec';
import { missingFeatures } from '@hoodcloud/domain/node/agent-capability';
import { messageOf, reason } from '@hoodcloud/domain/reasons/reasons';
import {
  type DeliverableCommand,
  type DeliveryScope,
  findUnanswered,
  takeDeliverable,
} from '../../commands/command-store.ts';
import { batched } from '../../db/batched.ts';
import type { Database } from '../../db/database.ts';
import type { Logger } from '../../feature/feature.ts';
import { credentialsOfCommand, type FindCredential, NO_CREDENTIALS } from '../../manifests/download-credentials.ts';
import type { AgentStream } from '../sessions/agent-stream.ts';
import type { StreamRegistry } from '../sessions/stream-registry.ts';
import { commandDeliveries } from './gateway-metrics.ts';
import { recordResult } from './record-result.ts';
import type { StartRulesRelay } from './start-rules.ts';

/** The largest uint32. A later deadline is effectively none. */
const MAX_EXPIRES_MS = 0xffff_ffff;

/** The most commands that one query claims. */
const LARGEST_DELIVERY = 1_000;

export interface CommandDeliveryOptions {
  readonly db: Database;
  readonly log: Logger;
  readonly gatewayId: string;
  readonly streams: StreamRegistry;
  readonly startRules: StartRulesRelay;
  /** An unacknowledged command is sent again after this time. */
  readonly redeliverAfterMs: number;
  /** Decrypts a stored payload, if payloads are encrypted at rest. */
  readonly openPayload: (stored: Buffer) => Uint8Array;
  /** Credentials for private release hosts. */
  readonly downloadCredentials?: FindCredential | undefined;
}

/** Sends stored commands to the agents connected to this gateway. Concurrent wake-ups share one query. */
export class CommandDelivery {
  readonly #options: CommandDeliveryOptions;
  readonly #deliverDue = batched((nodeIds: string[]) => this.#tryToDeliver(nodeIds), { largest: LARGEST_DELIVERY });

  /** Wake-ups whose commands are not sent yet, and the latest of them. */
  #backlog = 0;
  #latest: Promise<void> = Promise.resolve();

  constructor(options: CommandDeliveryOptions) {
    this.#options = options;
  }

  /** A command was written for the node; nothing happens when another gateway holds its stream. */
  wake(nodeId: string): void {
    if (!this.#options.streams.ofNode(nodeId)) return;
    this.#backlog += 1;
    this.#latest = this.#deliverDue(nodeId).then(() => {
      this.#backlog -= 1;
    });
  }

  /** Resolves at once, unless a large release is being delivered. Work that can wait should not slow that down. */
  async afterBacklog(): Promise<void> {
    if (this.#backlog > LARGEST_DELIVERY) await this.#latest;
  }

  /** Sends every unfinished command to a newly connected agent. */
  readonly deliverAll = batched((nodeIds: string[]) => this.#deliver({ kind: 'hello', nodeIds }));

  /** Sends unacknowledged commands and those whose notification was lost. */
  async deliverStale(): Promise<void> {
    await this.afterBacklog();
    await this.#deliver({ kind: 'stale', unacknowledgedForMs: this.#options.redeliverAfterMs });
  }

  async #tryToDeliver(nodeIds: readonly string[]): Promise<void> {
    try {
      await this.#deliver({ kind: 'nodes', nodeIds });
    } catch (error) {
      // The stale sweep finds the same rows again.
      this.#options.log.warn(
        { err: error, nodes: nodeIds.length },
        'could not read commands; the next sweep will retry',
      );
    }
  }

  async #deliver(scope: DeliveryScope): Promise<void> {
    const { db, gatewayId, streams, log } = this.#options;
    const open = await takeDeliverable(db, gatewayId, scope);
    const unanswered = scope.kind === 'hello' ? await findUnanswered(db, gatewayId, scope.nodeIds) : [];
    for (const row of [...unanswered, ...open]) {
      const stream = streams.ofSession(row.nodeId, row.sessionId);
      if (!stream) continue; // the stream just closed, so the command is sent after the next hello
      const fields = { command_id: row.id, node_id: row.nodeId, session_id: row.sessionId };
      try {
        await this.#send(stream, row);
        log.info(fields, 'command delivered');
      } catch (error) {
        // Do not block other nodes' commands. The sweep retries this one until its deadline.
        log.error({ err: error, ...fields }, 'a command could not be delivered');
      }
    }
  }

  async #send(stream: AgentStream, row: DeliverableCommand): Promise<void> {
    const upgrade = decodeUpgradePayload(this.#options.openPayload(row.payload));
    const { downloadCredentials = NO_CREDENTIALS, log } = this.#options;
    const command = create(CommandSchema, {
      commandId: row.id,
      // An agent without hook support must not silently skip hooks, so use a command type that it rejects.
      type: upgrade.hooks.length > 0 ? CommandType.UPGRADE_WITH_HOOKS : CommandType.UPGRADE,
      expiresInMs: Math.min(MAX_EXPIRES_MS, Math.max(0, Math.ceil(row.expiresInMs))),
      upgrade,
      // Added only now, so that no secret is stored with the command. Without them the host reports the server's refusal.
      downloadCredentials: await credentialsOfCommand(upgrade, downloadCredentials).catch((error: unknown) => {
        log.error({ err: error, command_id: row.id }, 'a download credential could not be read');
        return [];
      }),
    });
    const banned = this.#options.startRules.refusal(stream, upgrade);
    const refusal = banned
      ? { errorCode: 'duplicate_key', errorMessage: banned }
      : whyUndeliverable(command, stream.capabilities);
    if (refusal !== null) {
      const { attemptId, operation } = upgrade;
      const result = { commandId: row.id, attemptId, operation, outcome: Outcome.REFUSED, ...refusal };
      await recordResult(this.#options.db, row.nodeId, create(CommandResultSchema, result));
      return;
    }
    stream.send({ case: 'command', value: command });
    commandDeliveries.inc();
  }
}

/**
 * Such a command fails immediately with an explanation instead of being retried until its deadline. Outdated agents are
 * normally skipped earlier, but only the stream shows which agent would get the command.
 */
function whyUndeliverable(
  command: Command,
  capabilities: readonly string[],
): Pick<CommandResult, 'errorCode' | 'errorMessage'> | null {
  const features = missingFeatures(command.upgrade?.requiredCapabilities ?? [], capabilities);
  if (features !== null) {
    return { errorCode: 'agent_outdated', errorMessage: messageOf(reason('agent_outdated', { features })) };
  }
  const bytes = toBinary(CommandSchema, command).length;
  if (bytes <= MAX_MESSAGE_BYTES) return null;
  const [size, limit] = [bytes, MAX_MESSAGE_BYTES].map((count) => (count / 1024 / 1024).toFixed(1));
  return {
    errorCode: 'payload_too_large',
    errorMessage: `The command is ${size} MB with its rendered configs, and the limit is ${limit} MB. Change fewer or smaller config files.`,
  };
}
