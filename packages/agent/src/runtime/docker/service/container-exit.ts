import { constants } from 'node:os';
import { text } from 'node:stream/consumers';
import { readJson, writeStateJson } from '../../../host/record-file.ts';
import type { ContainerView, DockerApi } from '../api/docker-api.ts';
import { neverRan } from './container-state.ts';
import { policyOf } from './restart-policy.ts';

/** A Docker event of a container. */
export interface ContainerEvent {
  readonly action: 'kill' | 'stop' | 'die';
  /** The signal number of a `kill`; null when Docker does not report it. */
  readonly signal: number | null;
}

interface DockerEvent {
  readonly Action: ContainerEvent['action'];
  readonly Actor?: { readonly Attributes?: { readonly signal?: string } };
  readonly timeNano: number;
}

const { SIGINT, SIGQUIT, SIGKILL, SIGTERM } = constants.signals;
/** `docker kill` with another signal, such as HUP for a reload, does not ask the node to stop. */
const STOP_SIGNALS: readonly (number | null)[] = [SIGINT, SIGQUIT, SIGKILL, SIGTERM, null];
const exitCodeOf = (signal: number): number => 128 + signal;

/**
 * Whether a stopped container exited by itself with an error. Docker's API does not say who stopped it, so this uses
 * the events, and without them the restart policy and the exit code. Pure.
 */
export function hasCrashed(view: ContainerView, events: readonly ContainerEvent[]): boolean {
  const { ExitCode, OOMKilled, Error: startError } = view.State;
  if (ExitCode === 0) return false;
  if (startError !== '') return true;
  if (events.some(isStopRequest) || wouldRestart(view)) return false;
  if (OOMKilled) return true;
  if (ExitCode === exitCodeOf(SIGTERM) || ExitCode === exitCodeOf(SIGINT)) return false;
  // A `docker stop` that timed out also gives this code. That can be ruled out only while Docker has the events.
  if (ExitCode === exitCodeOf(SIGKILL)) return events.some(({ action }) => action === 'die');
  return true;
}

/** Whether a container that has not crashed ended without being asked to, as a node does at its halt height. */
function hasExited(view: ContainerView, events: readonly ContainerEvent[]): boolean {
  if (events.some(isStopRequest)) return false;
  if (events.some(({ action }) => action === 'die')) return !wouldRestart(view);
  return view.State.ExitCode === 0 && !wouldRestart(view);
}

function isStopRequest({ action, signal }: ContainerEvent): boolean {
  return action === 'stop' || (action === 'kill' && STOP_SIGNALS.includes(signal));
}

/** Docker would have restarted it after this exit, so one that stays down was stopped. */
function wouldRestart(view: ContainerView): boolean {
  const { Name, MaximumRetryCount = 0 } = policyOf(view);
  if (Name === 'on-failure' && view.State.ExitCode === 0) return false;
  if (Name === 'on-failure') return MaximumRetryCount === 0 || view.RestartCount < MaximumRetryCount;
  return Name === 'always' || Name === 'unless-stopped';
}

interface Exit {
  readonly crashed: boolean;
  readonly exited: boolean;
}

/** Classifies each exit once and stores the result in a file, because Docker soon discards the events. */
export class ExitRecord {
  readonly #engine: DockerApi;
  readonly #path: string;

  constructor(engine: DockerApi, path: string) {
    this.#engine = engine;
    this.#path = path;
  }

  /**
   * Failing to read the events, or to read or write the file, does not fail the status. The next call tries again.
   * @param view a container that is not running
   */
  async of(view: ContainerView): Promise<Exit> {
    if (view.State.Error !== '' || neverRan(view)) return { crashed: hasCrashed(view, []), exited: false };
    const run = `${view.Id} ${view.State.StartedAt}`;
    const known = await readJson<Partial<Exit & { run: string }>>(this.#path).catch(() => null);
    if (known?.run === run && typeof known.crashed === 'boolean')
      return { crashed: known.crashed, exited: known.exited === true };
    const events = await eventsOfRun(this.#engine, view).catch(() => null);
    const crashed = hasCrashed(view, events ?? []);
    const exit = { crashed, exited: !crashed && hasExited(view, events ?? []) };
    if (events !== null) await writeStateJson(this.#path, { run, ...exit }).catch(() => undefined);
    return exit;
  }
}

/**
 * The signals and the exit of a container's latest run, if Docker still has them: it keeps a few hundred events in
 * memory. The query has a resolution of seconds, so events of the previous run are filtered out.
 */
export function eventsOfRun(engine: DockerApi, { Id, Name, State }: ContainerView): Promise<ContainerEvent[]> {
  const startedAtMs = Date.parse(State.StartedAt);
  const since = Math.floor(startedAtMs / 1000);
  const until = (Date.now() + 1) / 1000;
  const filters = JSON.stringify({ container: [Id], event: ['kill', 'stop', 'die'] });
  return engine.call(`read the events of ${Name.slice(1)}`, null, async (docker, options) => {
    const stream = await docker.getEvents({ since, until, filters, ...options });
    return (await text(stream))
      .split('\n')
      .filter((line) => line.trim() !== '')
      .map((line) => JSON.parse(line) as DockerEvent)
      .filter(({ timeNano }) => timeNano / 1e6 >= startedAtMs)
      .map(({ Action, Actor }) => ({ action: Action, signal: Number(Actor?.Attributes?.signal) || null }));
  });
}
