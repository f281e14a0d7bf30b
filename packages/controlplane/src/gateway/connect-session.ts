import { create } from '@bufbuild/protobuf';
import {
  type CommandResult,
  CommandsSentSchema,
  type ComponentReport,
  type ConnectRequest,
  type Hello,
  WelcomeSchema,
} from '@hoodcloud/contracts/wire/agent-v1';
import { type KnownChain, metricsWanted } from '../health/chain-evaluators.ts';
import type { GatewayParts } from './gateway-parts.ts';
import { commandResults, connectedAgents } from './messages/gateway-metrics.ts';
import { ChecksumWatch } from './messages/heartbeat-buffer.ts';
import { checkCommandId, checkComponents, checkPreflightId, checkQueryId } from './messages/message-checks.ts';
import { knowsRules } from './messages/start-rules.ts';
import { AgentStream, type GrpcStream, QUARANTINED, SUPERSEDED, sendGoAway } from './sessions/agent-stream.ts';
import { type AuthenticatedNode, revokedMessage } from './sessions/authenticate-agent.ts';
import { BadMessageError, NotAuthenticatedError } from './sessions/gateway-error.ts';

/** One agent's session on this gateway, from its hello until its stream closes. */
export class ConnectSession {
  readonly #parts: GatewayParts;
  readonly #node: AuthenticatedNode;
  readonly #stream: AgentStream;
  #welcomedWith: KnownChain | null | undefined;
  readonly #checksums = new ChecksumWatch();

  private constructor(parts: GatewayParts, node: AuthenticatedNode, stream: AgentStream) {
    this.#parts = parts;
    this.#node = node;
    this.#stream = stream;
  }

  /**
   * Opens the session and sends the welcome, followed by every unfinished command.
   * @returns null when the node is quarantined and the agent was sent GoAway
   * @throws NotAuthenticatedError when the credential has been revoked since authentication
   */
  static async open(
    parts: GatewayParts,
    call: GrpcStream,
    node: AuthenticatedNode,
    hello: Hello,
  ): Promise<ConnectSession | null> {
    const opened = await parts.sessions.open({ node, hello });
    if (opened === 'credential_revoked') throw new NotAuthenticatedError(revokedMessage(node.nodeName));
    if (opened === 'quarantined') {
      sendGoAway(call, QUARANTINED, parts.fleet.reconnectWindowMs());
      return null;
    }
    const stream = new AgentStream(call, node.nodeId, opened, hello.capabilities);
    const session = new ConnectSession(parts, node, stream);
    connectedAgents.inc();
    parts.streams.add(stream)?.goAway(SUPERSEDED, parts.fleet.reconnectWindowMs());
    try {
      await session.#welcome(hello);
    } catch (error) {
      await session.close('closed_by_agent');
      throw error;
    }
    return session;
  }

  /** Whether the gateway has sent GoAway. Later messages on the stream are ignored. */
  get isOver(): boolean {
    return this.#stream.departure !== null;
  }

  /** @throws BadMessageError when the message is invalid */
  async receive({ message }: ConnectRequest): Promise<void> {
    const { progress, answers } = this.#parts;
    switch (message.case) {
      case 'heartbeat': {
        const { components, sentAt } = message.value;
        checkComponents('heartbeat', components);
        const sentAtMs = sentAt ? Number(sentAt.seconds) * 1000 + sentAt.nanos / 1e6 : null;
        this.#parts.heartbeats.add({
          nodeId: this.#node.nodeId,
          sessionId: this.#stream.sessionId,
          components,
          rotation: message.value.rotation,
          clockSkewMs: sentAtMs === null ? null : sentAtMs - Date.now(),
        });
        await this.#sayWhatIsWanted(components);
        return this.#nameVersions(components);
      }
      case 'commandAck': {
        const { commandId } = message.value;
        checkCommandId('command_ack', commandId);
        return answers.acknowledge({ nodeId: this.#node.nodeId, commandId });
      }
      case 'commandProgress':
        checkCommandId('command_progress', message.value.commandId);
        return progress.add(this.#node.nodeId, message.value);
      case 'commandResult':
        return this.#result(message.value);
      case 'preflightResult':
        checkPreflightId(message.value.preflightId);
        return this.#parts.preflights.answer(this.#node.nodeId, message.value);
      case 'governanceReport':
        checkQueryId('governance_report', message.value.queryId);
        return this.#parts.governance.answer(this.#node.nodeId, message.value);
      case 'logReport':
        checkQueryId('log_report', message.value.queryId);
        return this.#parts.logs.answer(this.#node.nodeId, message.value);
      case 'hello':
        throw new BadMessageError('hello was sent twice on one stream');
      case undefined:
        throw new BadMessageError('the message is empty or of a type that this gateway does not know');
    }
  }

  /** Ends the session after its stream has closed, unless a newer session has superseded it. */
  async close(reason: 'closed_by_agent' | 'bad_message'): Promise<void> {
    this.#parts.streams.remove(this.#stream);
    connectedAgents.dec();
    const { sessions, log } = this.#parts;
    try {
      await sessions.end({ sessionId: this.#stream.sessionId, reason: this.#stream.departure?.sessionEnd ?? reason });
    } catch (error) {
      // The row stays open until the agent's next session supersedes it or its heartbeats are missed.
      log.warn({ err: error, session_id: this.#stream.sessionId }, 'the end of a session could not be stored');
    }
  }

  async #welcome(hello: Hello): Promise<void> {
    await this.#sayWhatIsWanted(hello.components);
    await this.#parts.delivery.deliverAll(this.#node.nodeId);
    if (knowsRules(this.#stream)) this.#stream.send({ case: 'commandsSent', value: create(CommandsSentSchema) });
    await this.#nameVersions(hello.components);
  }

  /** The welcome is sent again when the chain's profile changes, so that the agent reports the metrics it now reads. */
  async #sayWhatIsWanted(components: readonly ComponentReport[]): Promise<void> {
    const { evaluators, fleet, heartbeatIntervalMs } = this.#parts;
    const chain = await evaluators.of(this.#node.chainProfileId);
    if (chain === this.#welcomedWith) return;
    this.#welcomedWith = chain;
    const startRules = await this.#parts.startRules.of(this.#node.nodeId, this.#node.isValidator);
    this.#stream.send({
      case: 'welcome',
      value: create(WelcomeSchema, {
        sessionId: this.#stream.sessionId,
        heartbeatIntervalMs,
        startRules,
        reconnectWindowMs: fleet.reconnectWindowMs(),
        metricsWanted: components.map(({ binaryName }) => metricsWanted(chain, binaryName)),
      }),
    });
  }

  /**
   * Stores earlier messages first: progress, so that no phase is lost, and heartbeats, so that none of them counts as
   * sent after the result. The result is acknowledged after the commit.
   */
  async #result(result: CommandResult): Promise<void> {
    checkCommandId('command_result', result.commandId);
    const { log, progress, heartbeats, answers } = this.#parts;
    if (progress.has(result.commandId)) await progress.flush();
    if (heartbeats.hasOf(this.#node.nodeId)) await heartbeats.flush();
    const fate = await answers.record(this.#node.nodeId, result);
    commandResults.inc({ fate });
    const fields = { command_id: result.commandId, node_id: this.#node.nodeId, fate };
    if (fate === 'unknown') log.warn(fields, 'dropped the result of a command that is unknown for this node');
    else log.info(fields, 'command result received');
    this.#stream.resultAck(result.commandId);
  }

  async #nameVersions(components: Hello['components']): Promise<void> {
    const { checksumSeen, log } = this.#parts;
    for (const { binaryName, runningChecksum } of this.#checksums.news(components)) {
      try {
        // An attempt that fails or is refused may record no version, although the node has changed.
        if (!(await checksumSeen(this.#node.nodeId, binaryName, runningChecksum))) this.#checksums.forget(binaryName);
      } catch (error) {
        // The version is shown as unknown, which is no reason to close the stream.
        log.warn(
          { err: error, node_id: this.#node.nodeId, binary_name: binaryName },
          'could not identify the running version',
        );
      }
    }
  }
}
