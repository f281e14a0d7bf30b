import { setTimeout as sleep } from 'node:timers/promises';
import { type Answer, Connection, type Listener } from './connection.ts';
import type { BusValue, MethodCall } from './message.ts';

const ROOT = '/org/freedesktop/systemd1';
const MANAGER = 'org.freedesktop.systemd1.Manager';
/** How long systemd may be away after it closed the connection, as it does for `daemon-reexec`. */
const RECONNECT_MS = 5_000;
const RECONNECT_POLL_MS = 25;
const INFINITE_USEC = 2n ** 64n - 1n;

/** `unavailable`: there is no connection to be had, and nothing was sent on the last try. */
export type BusAnswer<T> = Answer<T> | 'unavailable';

/**
 * Calls systemd on its private socket, which `systemctl` also uses as root. It needs no bus daemon and delivers signals
 * without a subscription. The connection is opened by the first call and kept. Every method rejects with the signal's
 * reason on abort.
 */
export class ManagerBus {
  readonly #socketPath: string;
  readonly #reconnectMs: number;
  #connection: Connection | null = null;
  /** Whether systemd has answered here before, so that it is worth waiting for. */
  #isExpected = false;

  constructor(socketPath: string, reconnectMs = RECONNECT_MS) {
    this.#socketPath = socketPath;
    this.#reconnectMs = reconnectMs;
  }

  /** Properties of a unit at one moment, as `systemctl show` prints them, except for finite durations and commands. */
  properties(unit: string, names: readonly string[], signal: AbortSignal): Promise<BusAnswer<Map<string, string>>> {
    const call = { path: unitPath(unit), interface: 'org.freedesktop.DBus.Properties', member: 'GetAll', args: [''] };
    const wanted = new Set<BusValue>(names);
    return this.#repeatable(call, signal, ({ body }, isReply) => {
      if (!isReply) return undefined;
      const values = body().dictionary('s', (name) => wanted.has(name));
      return { value: new Map([...values].map(([name, value]) => [String(name), printed(name, value)])) };
    });
  }

  resetFailed(unit: string, signal: AbortSignal): Promise<BusAnswer<null>> {
    return this.#repeatable(managerCall('ResetFailedUnit', unit), signal, onReply);
  }

  /** Only queues the job. Not repeated when the reply is `lost`: the node may have started and exited meanwhile. */
  queueStart(unit: string, jobMode: string, signal: AbortSignal): Promise<BusAnswer<null>> {
    return this.#call(managerCall('StartUnit', unit, jobMode), signal, onReply);
  }

  /** Waits for the job, and answers with its result: `done`, `canceled`, … An abort ends the wait, but not the job. */
  stop(unit: string, signal: AbortSignal): Promise<BusAnswer<string>> {
    let job: BusValue | undefined;
    return this.#repeatable(managerCall('StopUnit', unit, 'replace'), signal, ({ member, body }, isReply) => {
      if (isReply) job = body().read('o');
      if (member !== 'JobRemoved') return undefined;
      const reader = body();
      const [, removed, , result] = ['u', 'o', 's', 's'].map((type) => reader.read(type));
      return removed === job ? { value: String(result) } : undefined;
    });
  }

  async #repeatable<T>(call: MethodCall, signal: AbortSignal, listener: Listener<T>): Promise<BusAnswer<T>> {
    const answer = await this.#call(call, signal, listener);
    return answer === 'lost' ? this.#call(call, signal, listener) : answer;
  }

  async #call<T>(call: MethodCall, signal: AbortSignal, listener: Listener<T>): Promise<BusAnswer<T>> {
    for (const end = performance.now() + this.#reconnectMs; ; await sleep(RECONNECT_POLL_MS)) {
      if (this.#connection === null || this.#connection.isClosed) this.#connection = new Connection(this.#socketPath);
      const connection = this.#connection;
      const answer = await connection.call(call, signal, listener);
      if (connection.wasAccepted) {
        this.#isExpected = true;
        return answer;
      }
      this.#isExpected &&= performance.now() < end;
      if (!this.#isExpected) return 'unavailable';
    }
  }
}

const onReply: Listener<null> = (_, isReply) => (isReply ? { value: null } : undefined);

function managerCall(member: string, ...args: readonly string[]): MethodCall {
  return { path: ROOT, interface: MANAGER, member, args };
}

/** systemd writes each byte but letters and digits as `_xx`, and also a leading digit. */
function unitPath(unit: string): string {
  const label = unit.replace(/^\d|[^A-Za-z\d]/gu, (char) => Buffer.from(char).toString('hex').replace(/../g, '_$&'));
  return `${ROOT}/unit/${label || '_'}`;
}

function printed(name: BusValue, value: BusValue): string {
  if (typeof value === 'boolean') return value ? 'yes' : 'no';
  if (value === INFINITE_USEC && String(name).endsWith('USec')) return 'infinity';
  if (typeof value !== 'object') return String(value);
  if (Buffer.isBuffer(value)) return value.toString('hex');
  // A list of statuses, and one of signals.
  if (name === 'RestartPreventExitStatus') return printed('', value[0] ?? '');
  // A job is its id and its object path.
  return name === 'Job' ? String(value[0] || '') : value.join(' ');
}
