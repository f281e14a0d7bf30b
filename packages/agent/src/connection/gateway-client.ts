import { create, type MessageInitShape } from '@bufbuild/protobuf';
import { type Client, type ClientDuplexStream, Metadata } from '@grpc/grpc-js';
import { agentGatewayService } from '@hoodcloud/contracts/wire/agent-gateway-service';
import {
  type Command,
  type ConnectRequest,
  ConnectRequestSchema,
  type ConnectResponse,
  GoAway_Reason,
  type GovernanceQuery,
  type GovernanceReport,
  type HelloSchema,
  type LogQuery,
  type LogReport,
  type Preflight,
  type PreflightResult,
  type StartRules,
  type SyncVerdict,
  type Welcome,
} from '@hoodcloud/contracts/wire/agent-v1';
import { backoffMs } from '@hoodcloud/domain/network/backoff';
import { AGENT_CAPABILITIES } from '@hoodcloud/domain/node/agent-capability';
import type { Logger } from 'pino';
import { pause } from '../host/timers.ts';
import { plainReason } from './gateway-channel.ts';

const BACKOFF = { firstMs: 1_000, capMs: 60_000 };
/** The agent gives up on a connection that has not become a session within this time. */
export const WELCOME_TIMEOUT_MS = 15_000;
const URGENT_RETRY_MS = 1_000;

type Stream = ClientDuplexStream<ConnectRequest, ConnectResponse>;
type Message = NonNullable<MessageInitShape<typeof ConnectRequestSchema>['message']>;

/** Receives the events of the stream. */
export interface GatewayListener {
  /** First message of each stream. */
  readonly hello: () => Promise<MessageInitShape<typeof HelloSchema>>;
  readonly onWelcome: (welcome: Welcome) => void;
  readonly onCommand: (command: Command) => void;
  /** The commands that were waiting for the agent have all arrived. */
  readonly onCommandsSent: () => void;
  /** Answers a plan's question; null if the plan has stopped waiting. Never rejects. */
  readonly onPreflight: (preflight: Preflight) => Promise<PreflightResult | null>;
  /** Never rejects. */
  readonly onGovernanceQuery: (query: GovernanceQuery) => Promise<GovernanceReport>;
  readonly onStartRules: (rules: StartRules) => void;
  readonly onSyncVerdict: (verdict: SyncVerdict) => void;
  /** Never rejects. */
  readonly onLogQuery: (query: LogQuery) => Promise<LogReport>;
  readonly onResultAck: (commandId: string) => void;
  /** The stream has ended; nothing can be sent until the next welcome. */
  readonly onLost: () => void;
  /** A stream ended or could not be opened. The client retries after a delay. */
  readonly onAway: (reason: string) => void;
}

export interface GatewayClientOptions {
  readonly openChannel: () => Promise<Client>;
  /** Asked for each stream, because it can be replaced while the agent runs. */
  readonly credential: () => Promise<string>;
  readonly log: Logger;
  readonly listener: GatewayListener;
  readonly random?: () => number;
  /** Whether a welcome is needed so soon that the client must not back off. */
  readonly isUrgent?: () => boolean;
  /** Milliseconds within which a gateway must welcome a new stream. */
  readonly welcomeTimeoutMs?: number;
}

/**
 * The agent's only connection: one outbound stream that reconnects indefinitely. A session starts with the gateway's
 * welcome. Messages sent outside a session are dropped, and the sender decides what to resend.
 */
export class GatewayClient {
  readonly #options: GatewayClientOptions;
  #stream: Stream | null = null;
  /** The reconnect window that the gateway requested in the current or most recent connection. */
  #windowMs = 0;

  constructor(options: GatewayClientOptions) {
    this.#options = options;
  }

  /** Connects, and reconnects after each loss, until the signal aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { log, random = Math.random, isUrgent } = this.#options;
    let failures = 0;
    while (!signal.aborted) {
      const { welcomed, reason } = await this.#session(signal);
      this.#options.listener.onAway(reason);
      if (signal.aborted) break;
      failures = welcomed ? 0 : failures + 1;
      const longestMs = isUrgent?.() ? URGENT_RETRY_MS : Number.POSITIVE_INFINITY;
      const delayMs = Math.min(longestMs, Math.round(reconnectDelayMs(failures, this.#windowMs, random())));
      log.warn({ reason, failures, delayMs }, 'not connected to the gateway; trying again');
      await pause(delayMs, signal);
    }
  }

  /** False when there is no session; the message is dropped then. */
  send(message: Message): boolean {
    if (this.#stream === null) return false;
    this.#stream.write(create(ConnectRequestSchema, { message }));
    return true;
  }

  /** Runs one stream until it ends, and returns the reason. Never rejects. */
  async #session(signal: AbortSignal): Promise<{ welcomed: boolean; reason: string }> {
    const { credential, listener, openChannel, welcomeTimeoutMs = WELCOME_TIMEOUT_MS } = this.#options;
    let channel: Client | null = null;
    let welcomed = false;
    this.#windowMs = 0;
    try {
      channel = await openChannel();
      const hello = { ...(await listener.hello()), capabilities: [...AGENT_CAPABILITIES] };
      const secret = await credential();
      // Opened last, because a refused connection is a stream event that needs a listener right away.
      const stream = openStream(channel, secret);
      const reason = await new Promise<string>((resolve) => {
        const end = (why: string) => {
          clearTimeout(timer);
          signal.removeEventListener('abort', onAbort);
          stream.cancel();
          resolve(why);
        };
        const onAbort = () => end('the agent is shutting down');
        const timer = setTimeout(
          () => end('timed out waiting for the gateway to accept the session'),
          welcomeTimeoutMs,
        );
        signal.addEventListener('abort', onAbort);
        stream.on('error', (error) => end(plainReason(error.message)));
        stream.on('end', () => end('the gateway closed the stream'));
        stream.on('data', ({ message }: ConnectResponse) => {
          if (message.case === 'welcome') {
            clearTimeout(timer);
            welcomed = true;
            this.#stream = stream;
            this.#windowMs = message.value.reconnectWindowMs;
          }
          this.#take(message, end);
        });
        stream.write(create(ConnectRequestSchema, { message: { case: 'hello', value: hello } }));
      });
      return { welcomed, reason };
    } catch (error) {
      return { welcomed, reason: error instanceof Error ? error.message : String(error) };
    } finally {
      this.#stream = null;
      channel?.close();
      if (welcomed) listener.onLost();
    }
  }

  #take(message: ConnectResponse['message'], end: (why: string) => void): void {
    const { listener, log } = this.#options;
    switch (message.case) {
      case 'welcome':
        log.info({ session: message.value.sessionId }, 'connected to the gateway');
        listener.onWelcome(message.value);
        break;
      case 'command':
        listener.onCommand(message.value);
        break;
      case 'commandsSent':
        listener.onCommandsSent();
        break;
      case 'preflight':
        void listener
          .onPreflight(message.value)
          .then((value) => value && this.send({ case: 'preflightResult', value }));
        break;
      case 'governanceQuery':
        void listener.onGovernanceQuery(message.value).then((value) => this.send({ case: 'governanceReport', value }));
        break;
      case 'startRules':
        listener.onStartRules(message.value);
        break;
      case 'syncVerdict':
        listener.onSyncVerdict(message.value);
        break;
      case 'logQuery':
        void listener.onLogQuery(message.value).then((value) => this.send({ case: 'logReport', value }));
        break;
      case 'resultAck':
        listener.onResultAck(message.value.commandId);
        break;
      case 'goAway':
        this.#windowMs = message.value.reconnectWindowMs || this.#windowMs;
        end(`the gateway closed the session, ${GoAway_Reason[message.value.reason]}: ${message.value.message}`);
        break;
      default:
        // A newer gateway may send more message types. It knows the agent's version from the hello.
        log.warn({ case: message.case }, 'the gateway sent a message that this agent does not know');
    }
  }
}

function openStream(channel: Client, credential: string): Stream {
  const metadata = new Metadata();
  metadata.set('authorization', `Bearer ${credential}`);
  const { path, requestSerialize, responseDeserialize } = agentGatewayService.connect;
  return channel.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, metadata);
}

/**
 * The delay before reconnecting: a random time within the window (full jitter), so that ten thousand agents that lost a
 * gateway do not all return at once. The gateway's window applies only right after its connection ended. Later retries
 * use backoff, because otherwise an agent that tried while the gateway was restarting would wait another full window.
 * @param failures consecutive connections that never became a session; 0 after a lost session
 * @param windowMs the window that the gateway requested in the last connection; 0 if it requested none
 * @param random in [0, 1)
 */
export function reconnectDelayMs(failures: number, windowMs: number, random: number): number {
  return random * Math.max(windowMs, backoffMs(BACKOFF, failures));
}
