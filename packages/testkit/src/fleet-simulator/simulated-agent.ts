import { randomUUID } from 'node:crypto';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import type { MessageInitShape } from '@bufbuild/protobuf';
import { reconnectDelayMs, WELCOME_TIMEOUT_MS } from '@hoodcloud/agent/connection/gateway-client';
import {
  ArtifactKind,
  type Command,
  type CommandResultSchema,
  type ComponentReportSchema,
  type ConnectResponse,
  Operation,
  Outcome,
  RuntimeType,
} from '@hoodcloud/contracts/wire/agent-v1';
import { AgentSession, type AgentTls } from './agent-session.ts';
import { scriptedUpgrade, type UpgradeScript } from './upgrade-script.ts';

/** The progress that it reports, at even intervals. */
const PROGRESS = [
  ['acquire_artifact', 'PREPARING'],
  ['stop_node', 'STOPPED'],
  ['install_artifact', 'MUTATING'],
  ['start_node', 'STARTING'],
] as const;

/**
 * Agents dial one in each turn of the event loop. A busy process would otherwise begin thousands of handshakes at once,
 * and miss the keepalives of its connected agents meanwhile, which separate hosts do not.
 */
let dials: Promise<void> = Promise.resolve();

/** Who a simulated agent is. */
export interface SimulatedIdentity {
  readonly nodeId: string;
  readonly credential: string;
  /** Overrides the fleet's interval. */
  readonly heartbeatMs?: number;
}

const BLOCK_MS = 500;

/** What all agents of a fleet share. */
export interface SimulatedAgentParts {
  /** An agent tries them in turn, from one of its own on. */
  readonly gateways: readonly string[];
  readonly tls: AgentTls | null;
  readonly binaryName: string;
  /** `sha256:<hex>` that runs in the beginning. */
  readonly running: string;
  /** Its value follows the clock, because a node does not fall behind while only its agent is disconnected. */
  readonly heightMetric: string;
  /** Null: as the gateway asks. */
  readonly heartbeatMs: number | null;
  readonly script: UpgradeScript;
  readonly watch: AgentWatch;
}

/** Callbacks for what happens to agents. */
export interface AgentWatch {
  readonly connecting: () => void;
  readonly welcomed: () => void;
  /** The gateway has asked it to disconnect. */
  readonly sentAway: () => void;
  readonly lost: () => void;
  /** Milliseconds from a heartbeat to the response to the ping that follows it. */
  readonly roundTrip: (ms: number) => void;
  readonly command: (nodeId: string, command: Command) => void;
  /** It says that a command's work has come to this phase. */
  readonly phase: (commandId: string, phase: string) => void;
}

/** Nobody listens. */
export const UNWATCHED: AgentWatch = {
  connecting: () => undefined,
  welcomed: () => undefined,
  sentAway: () => undefined,
  lost: () => undefined,
  roundTrip: () => undefined,
  command: () => undefined,
  phase: () => undefined,
};

/** What an agent did for one attempt. */
export interface Done {
  readonly attemptId: string;
  readonly commandIds: Set<string>;
}

/**
 * An agent that speaks the real protocol but has no node. Like the real agent, it reconnects with backoff, remembers
 * its attempts and repeats results until they are acknowledged.
 */
export class SimulatedAgent {
  readonly done = new Map<string, Done>();
  readonly nodeId: string;
  readonly #identity: SimulatedIdentity;
  readonly #parts: SimulatedAgentParts;
  readonly #nonce = randomUUID();
  readonly #taken = new Set<string>();
  readonly #results = new Map<string, MessageInitShape<typeof CommandResultSchema>>();
  #session: AgentSession | null = null;
  #welcomed = false;
  #failures = 0;
  #windowMs = 0;
  #turn: number;
  #running: string;
  #stopped = false;
  #redialAtOnce = false;
  #redial: NodeJS.Timeout | undefined;
  #giveUp: NodeJS.Timeout | undefined;
  #beat: NodeJS.Timeout | undefined;

  constructor(identity: SimulatedIdentity, parts: SimulatedAgentParts, turn = 0) {
    this.nodeId = identity.nodeId;
    this.#identity = identity;
    this.#parts = parts;
    this.#turn = turn;
    this.#running = parts.running;
  }

  /** `sha256:<hex>` that its node runs. */
  get running(): string {
    return this.#running;
  }

  start(): void {
    dials = dials.then(() => nextTurn()).then(() => this.#dial());
  }

  #dial(): void {
    if (this.#stopped) return;
    const { gateways, tls, watch } = this.#parts;
    watch.connecting();
    this.#windowMs = 0;
    this.#redialAtOnce = false;
    const session = AgentSession.open({
      gateway: gateways[this.#turn++ % gateways.length] ?? '',
      tls,
      credential: this.#identity.credential,
      onMessage: (message) => this.#hear(message),
      onEnd: () => this.#ended(),
    });
    this.#session = session;
    this.#giveUp = setTimeout(() => session.close(), WELCOME_TIMEOUT_MS).unref();
    session.send({
      case: 'hello',
      value: {
        instanceNonce: this.#nonce,
        agentVersion: '0.1.0',
        hostname: 'simulated',
        capabilities: ['preflight'],
        components: [this.#report()],
      },
    });
  }

  /** Hangs up and connects again without the usual wait. */
  reconnect(): void {
    this.#redialAtOnce = true;
    this.#session?.close();
  }

  /** Hangs up and stays away. */
  stop(): void {
    this.#stopped = true;
    clearTimeout(this.#redial);
    clearTimeout(this.#beat);
    this.#session?.close();
  }

  #hear(message: ConnectResponse['message']): void {
    switch (message.case) {
      case 'welcome': {
        if (this.#welcomed) break; // it is repeated when the chain's profile changes
        clearTimeout(this.#giveUp);
        this.#welcomed = true;
        this.#failures = 0;
        this.#windowMs = message.value.reconnectWindowMs;
        this.#parts.watch.welcomed();
        const every = this.#identity.heartbeatMs ?? this.#parts.heartbeatMs ?? message.value.heartbeatIntervalMs;
        this.#heartbeat(every, Math.random() * every); // at once, as the real one does
        for (const value of this.#results.values()) this.#session?.send({ case: 'commandResult', value });
        break;
      }
      case 'command':
        this.#take(message.value);
        break;
      case 'preflight':
        this.#session?.send({ case: 'preflightResult', value: { preflightId: message.value.preflightId } });
        break;
      case 'resultAck':
        this.#results.delete(message.value.commandId);
        break;
      case 'goAway':
        this.#parts.watch.sentAway();
        this.#windowMs = message.value.reconnectWindowMs || this.#windowMs;
        this.#session?.close();
        break;
      default:
    }
  }

  #ended(): void {
    clearTimeout(this.#giveUp);
    clearTimeout(this.#beat);
    if (this.#welcomed) this.#parts.watch.lost();
    else this.#failures += 1;
    this.#welcomed = false;
    this.#session = null;
    // Ten thousand connections that end at once keep this process busy for seconds. The wait begins after that: all whose
    // moment came meanwhile would dial together, which hosts of their own don't.
    const delayMs = this.#redialAtOnce ? 0 : reconnectDelayMs(this.#failures, this.#windowMs, Math.random());
    if (this.#stopped) return;
    this.#redial = setTimeout(() => {
      this.#redial = setTimeout(() => this.start(), delayMs);
    });
  }

  #heartbeat(everyMs: number, nextInMs = everyMs): void {
    this.#session?.send({ case: 'heartbeat', value: { components: [this.#report()] } });
    this.#session?.ping(this.#parts.watch.roundTrip);
    this.#beat = setTimeout(() => this.#heartbeat(everyMs), nextInMs);
  }

  #take(command: Command): void {
    const { commandId } = command;
    this.#session?.send({ case: 'commandAck', value: { commandId } });
    this.#parts.watch.command(this.nodeId, command);
    if (this.#taken.has(commandId)) return;
    this.#taken.add(commandId);
    this.#obey(command).catch((error) => console.error(error));
  }

  async #obey({ commandId, upgrade }: Command): Promise<void> {
    const { attemptId = '', operation = Operation.UNSPECIFIED } = upgrade ?? {};
    const outcome =
      operation === Operation.UPGRADE ? await this.#upgrade(commandId, attemptId, upgrade) : Outcome.COMPLETED;
    const shown = { installedChecksum: this.#running, runningChecksum: this.#running };
    const failed = outcome === Outcome.ROLLED_BACK && { errorCode: 'scripted', errorMessage: 'as the script says' };
    const value = { commandId, attemptId, operation, outcome, ...shown, ...failed };
    this.#results.set(commandId, value);
    if (this.#welcomed) this.#session?.send({ case: 'commandResult', value });
  }

  async #upgrade(commandId: string, attemptId: string, upgrade: Command['upgrade']): Promise<Outcome> {
    const { ms, outcome } = scriptedUpgrade(this.#parts.script, attemptId);
    const done = this.done.get(attemptId);
    done?.commandIds.add(commandId);
    if (done) return outcome; // as the real agent's record says
    this.done.set(attemptId, { attemptId, commandIds: new Set([commandId]) });
    await this.#work(ms, commandId, attemptId);
    if (outcome === Outcome.COMPLETED) this.#running = upgrade?.artifact?.checksum ?? this.#running;
    return outcome;
  }

  /** Waits for the duration of the upgrade and reports progress. */
  async #work(ms: number, commandId: string, attemptId: string): Promise<void> {
    const { reportEveryMs } = this.#parts.script;
    const reports =
      reportEveryMs === null ? PROGRESS.length : Math.max(PROGRESS.length, Math.round(ms / reportEveryMs));
    let reported = '';
    for (let report = 0; report < reports; report += 1) {
      if (ms > 0) await sleep(ms / reports);
      const actionIndex = Math.floor((report / reports) * PROGRESS.length);
      const [actionName, phase] = PROGRESS[actionIndex] ?? PROGRESS[0];
      const progressPct = Math.round(((report + 1) / reports) * 100);
      // when it was said, for who measures how long it takes to arrive
      const value = {
        commandId,
        attemptId,
        actionIndex,
        actionName,
        progressPct,
        phase,
        note: `said at ${Date.now()}`,
      };
      if (!this.#welcomed) continue;
      if (phase !== reported) this.#parts.watch.phase(commandId, phase);
      reported = phase;
      this.#session?.send({ case: 'commandProgress', value });
    }
  }

  #report(): MessageInitShape<typeof ComponentReportSchema> {
    const { binaryName, heightMetric } = this.#parts;
    return {
      binaryName,
      runtimeType: RuntimeType.PROCESS,
      artifactKind: ArtifactKind.FILE,
      active: true,
      mainPid: 4711,
      mainPidStartedAt: 1000n,
      runningChecksum: this.#running,
      installedChecksum: this.#running,
      metrics: [{ name: heightMetric, labels: {}, value: Math.ceil(performance.now() / BLOCK_MS) }],
    };
  }
}
