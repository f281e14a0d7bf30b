import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { isSameProcess, type ProcessIdentity, readProcess, stillAlive } from '../../../host/process-table.ts';
import { endedOrAborted } from '../../../host/timers.ts';
import { parsePinned, withoutTag } from '../../artifacts/image-reference.ts';
import { RuntimeError, type RuntimeStatus, ServiceRemoved, type StartOptions } from '../../contract/runtime-adapter.ts';
import { EXIT_LOG_LINES, errorLine, startFailed } from '../../service/error-line.ts';
import type { ContainerView, DockerApi } from '../api/docker-api.ts';
import { DockerError, nullOnStatus } from '../api/docker-error.ts';
import { containerLog } from '../api/run-container.ts';
import { type ExitRecord, eventsOfRun } from './container-exit.ts';
import type { ContainerHold } from './container-hold.ts';
import { containerState, healthCheckOf, stopOverrun } from './container-state.ts';
import type { Instances } from './instances.ts';
import { isNo, policyOf, setRestartPolicy } from './restart-policy.ts';
import type { ServiceRecord, ServiceRecordFile } from './service-record.ts';
import { clearStaleNeighbours } from './stale-neighbour.ts';
import { watchStart } from './start-watch.ts';

const POLL_MS = 50;

interface StatusSample {
  /** Null during a swap, when no container has the name. */
  readonly view: ContainerView | null;
  readonly record: ServiceRecord;
  readonly main: ProcessIdentity | null;
  readonly state: RuntimeStatus['state'];
}

interface ServiceParts {
  readonly name: string;
  readonly engine: DockerApi;
  readonly instances: Instances;
  readonly record: ServiceRecordFile;
  readonly hold: ContainerHold;
  readonly exits: ExitRecord;
}

/** Starts, stops, holds and watches the container with a given name. The adapter handles the images. */
export class ContainerService {
  readonly name: string;
  onStartInHold: (() => Promise<void>) | undefined;
  readonly #parts: ServiceParts;
  /** Our pending stop request, until the container exits. */
  #stopping: Promise<unknown> | null = null;

  constructor(parts: ServiceParts) {
    this.name = parts.name;
    this.#parts = parts;
  }

  /** @param checksumOf returns the digest of a container's image */
  async status(checksumOf: (view: ContainerView) => Promise<string | null>): Promise<RuntimeStatus> {
    const sample = await this.#look();
    const { view, record, main, state } = sample;
    const installedChecksum = view === null ? null : await checksumOf(view);
    const alive = view !== null && (state === 'running' || state === 'stopping');
    const held = isHeld(record, view);
    const hasEnded = view !== null && state === 'stopped' && !held && !wasAsked(view, record);
    const { crashed, exited } = hasEnded ? await this.#parts.exits.of(view) : { crashed: false, exited: false };
    // While the agent has set the policy, it says nothing about what the operator wants.
    const hasOwnPolicy = view !== null && record.heldPolicy === null && record.owedPolicy === null;
    const healthCheck = alive ? healthCheckOf(view) : undefined;
    return {
      state,
      wantedRunning: state === 'running' || state === 'waiting_restart' || crashed,
      crashed,
      exited,
      ...(hasEnded && crashed && { endedRunBeganAtMs: Date.parse(view.State.StartedAt) }),
      ...(hasOwnPolicy && { autostart: isNo(policyOf(view)) ? 'none' : 'enabled' }),
      otherInstances: await this.#parts.instances.duplicates(view),
      ...(healthCheck !== undefined && { healthCheck }),
      held,
      ...(wasStartedInHold(sample) && { wasStartedInHold: true }),
      mainPid: alive ? view.State.Pid : null,
      mainPidStartedAt: alive ? (main?.startedAt ?? null) : null,
      restarts: view?.RestartCount ?? 0,
      runningChecksum: alive ? installedChecksum : null,
      installedChecksum,
      ...(view !== null && (await this.#wasPulled(view)) && { image: String(view.Config.Image) }),
    };
  }

  async isHeld(): Promise<boolean> {
    const { record, view } = await this.#look();
    return isHeld(record, view);
  }

  /** In a registry, the name of a local build may belong to a stranger. */
  async #wasPulled({ Config, Image }: ContainerView): Promise<boolean> {
    const named = String(Config.Image ?? '');
    if (parsePinned(named) !== null) return true;
    const digests = ((await this.#parts.engine.image(Image))?.RepoDigests ?? []).map(parsePinned);
    // The containerd image store also gives a local build a digest, which is its ID.
    return digests.some((one) => one?.repository === withoutTag(named) && one.digest !== Image);
  }

  /** Also holds a container that was removed, as by `compose down`, because a rollback recreates it. */
  async hold(): Promise<void> {
    const [view, record] = await Promise.all([this.#parts.engine.container(this.name), this.#parts.record.read()]);
    const main = await mainOf(view);
    if (wasStartedInHold({ view, record, main })) await this.onStartInHold?.();
    await this.#parts.hold.take(view, await this.#with(record, main));
  }

  async release(): Promise<void> {
    await this.#parts.hold.release((await this.#look()).view);
  }

  /**
   * Stops a container that somebody started, or that Compose created, while the node is held.
   * @returns whether there was one
   */
  async stopIfStarted(signal: AbortSignal): Promise<boolean> {
    if ((await this.#parts.record.read()).heldPolicy === null || (await this.#look()).state === 'stopped') return false;
    await this.hold();
    await this.stop(signal);
    return true;
  }

  async start(options: StartOptions): Promise<void> {
    const found = await this.#look();
    const runs = found.state === 'running' || found.state === 'waiting_restart';
    if (runs) await this.release();
    else await this.#launch(found, options.signal);
    // An unreadable log must not hide the cause.
    const saidLast = async () => errorLine(await this.logTail(EXIT_LOG_LINES).catch(() => []));
    const restartsBefore = runs ? (found.view?.RestartCount ?? 0) : 0;
    await watchStart(
      this.name,
      () => this.#require(),
      { ...options, restartsBefore },
      saidLast,
      ({ State }) => this.#hasProcess(State.Pid),
    );
  }

  /** Asks Docker for the processes where the kernel shows none, because Docker may run in another PID namespace. */
  async #hasProcess(pid: number): Promise<boolean> {
    const main = await readProcess(pid);
    if (main !== null) return !main.zombie;
    const listed = this.#parts.engine.call(`list the processes of ${this.name}`, null, (docker) =>
      docker.getContainer(this.name).top(),
    );
    // Docker answers with an error once the container's task is gone.
    return listed.then(
      ({ Processes }) => Processes?.length > 0,
      () => false,
    );
  }

  async stop(signal: AbortSignal, isByHand?: boolean): Promise<void> {
    let look = await this.#look();
    // Docker keeps no trace of an operator's stop of a container that has crashed.
    if (look.view !== null && look.state === 'stopped' && isByHand)
      await this.#parts.record.change({ askedToStop: runOf(look.view) });
    // Repeat if someone restarts it meanwhile.
    while (look.view !== null && look.state !== 'stopped') {
      const { view, main, record } = look;
      if (wasStartedInHold(look)) await this.onStartInHold?.();
      // Recorded before the request, so that a restarted agent does not mistake a stopping container for a running one.
      await this.#parts.record.change({ askedToStop: runOf(view), processes: await this.#with(record, main) });
      this.#ask(view);
      try {
        await endedOrAborted(this.#stopping ?? Promise.resolve(), signal);
        look = await this.#untilGone(signal);
      } catch (error) {
        if (!signal.aborted) throw error;
        await this.#parts.hold.suspend(view);
        throw stopOverrun(view, error);
      }
    }
  }

  /** Also returns when the container was restarted, since the run that was asked to stop has then exited. */
  async waitUntilGone(signal: AbortSignal): Promise<void> {
    const { view, state } = await this.#look();
    // The agent may have died between recording the stop and requesting it.
    if (view !== null && state === 'stopping' && this.#stopping === null && !(await this.#wasReported(view)))
      this.#ask(view);
    await this.#untilGone(signal);
    const after = await this.#look();
    if (after.record.heldPolicy !== null && !isHeld(after.record, after.view)) await this.hold();
  }

  async logTail(maxLines: number): Promise<string[]> {
    const { view, record } = await this.#look();
    if (view === null) return [];
    const tty = view.Config.Tty === true;
    return containerLog(this.#parts.engine, { id: view.Id, tty }, maxLines, record.startedAtMs);
  }

  async #launch(found: StatusSample, signal: AbortSignal): Promise<void> {
    await this.#requireFence(found);
    const view = found.view ?? (await this.#require());
    await setRestartPolicy(this.#parts.engine, view, await this.#parts.hold.operatorsPolicy(view));
    await this.#parts.record.change({
      heldPolicy: null,
      owedPolicy: null,
      processes: [],
      askedToStop: null,
      startedAtMs: Date.now(),
    });
    try {
      await this.#parts.engine.call(`start ${this.name}`, signal, (docker, options) =>
        docker.getContainer(view.Id).start({ ...options }),
      );
    } catch (error) {
      if (signal.aborted) throw startFailed(this.name, 'it was not running within the start timeout');
      if (error instanceof DockerError && error.status !== null) throw startFailed(this.name, error.message);
      throw error;
    }
    await clearStaleNeighbours(this.#parts.engine, await this.#require());
  }

  /** Refuses to start while another instance runs or may restart: two instances of a validator would double-sign. */
  async #requireFence({ state, record, view }: StatusSample): Promise<void> {
    const left = await stillAlive(record.processes);
    if (state === 'stopping' || left.length > 0) {
      const pids = left.map(({ pid }) => pid).join(', ');
      throw fenceViolated(this.name, `an earlier instance is still running (pid ${pids || view?.State.Pid})`);
    }
    const [duplicate] = await this.#parts.instances.duplicates(view);
    if (duplicate !== undefined) throw fenceViolated(this.name, `the container ${duplicate} is still running`);
  }

  /** Requests a stop with no timeout, so that Docker never kills. The request outlives the agent's stop timeout. */
  #ask({ Id }: ContainerView): void {
    const asked = this.#parts.engine
      .call(`stop ${this.name}`, null, (docker) => docker.getContainer(Id).stop({ t: -1 }), null)
      .catch(nullOnStatus(304, 404)) // it had exited, or was removed
      .finally(() => {
        this.#stopping = null;
      });
    asked.catch(() => undefined); // after a stop timeout nothing awaits it
    this.#stopping = asked;
  }

  /** Whether Docker has sent the container its stop signal since it last started. */
  async #wasReported(view: ContainerView): Promise<boolean> {
    return (await eventsOfRun(this.#parts.engine, view)).some(({ action }) => action === 'kill');
  }

  /** @returns the poll that saw it gone */
  async #untilGone(signal: AbortSignal): Promise<StatusSample> {
    for (;;) {
      const found = await this.#look();
      if (found.state !== 'stopping' && (await stillAlive(found.record.processes)).length === 0) return found;
      signal.throwIfAborted();
      await sleep(POLL_MS);
    }
  }

  async #with(record: ServiceRecord, main: ProcessIdentity | null): Promise<ProcessIdentity[]> {
    const known = await stillAlive(record.processes);
    return main === null || known.some((other) => isSameProcess(main, other)) ? known : [...known, main];
  }

  async #require(): Promise<ContainerView> {
    const { view } = await this.#look();
    if (view === null) throw this.#notThere();
    return view;
  }

  async #look(): Promise<StatusSample> {
    const [view, record] = await Promise.all([this.#parts.engine.container(this.name), this.#parts.record.read()]);
    if (view === null) {
      if (record.heldPolicy === null) throw this.#notThere();
      return { view, record, main: null, state: 'stopped' };
    }
    return { view, record, main: await mainOf(view), state: containerState(view, wasAsked(view, record)) };
  }

  #notThere(): ServiceRemoved {
    return new ServiceRemoved(
      `there is no container ${this.name} at ${this.#parts.engine.socketPath}: create it without starting it (\`compose up --no-start\`), or correct runtime.container of the agent's configuration`,
    );
  }
}

/** The record alone is not enough: after a crash during `take`, the restart policy may still be active. */
function isHeld(record: ServiceRecord, view: ContainerView | null): boolean {
  return record.heldPolicy !== null && (view === null || isNo(policyOf(view)));
}

/** A hold and a stop note the process that they find, and Docker counts the restarts that its policy makes. */
function wasStartedInHold({ view, record, main }: Omit<StatusSample, 'state'>): boolean {
  if (!isHeld(record, view) || main === null || view?.RestartCount !== 0) return false;
  return !record.processes.some((known) => isSameProcess(known, main));
}

function runOf({ Id, State }: ContainerView): ServiceRecord['askedToStop'] {
  return { containerId: Id, startedAt: State.StartedAt };
}

function wasAsked(view: ContainerView, { askedToStop }: ServiceRecord): boolean {
  return isDeepStrictEqual(runOf(view), askedToStop);
}

async function mainOf(view: ContainerView | null): Promise<ProcessIdentity | null> {
  return view !== null && view.State.Pid > 0 ? readProcess(view.State.Pid) : null;
}

function fenceViolated(name: string, why: string): RuntimeError {
  return new RuntimeError(
    'fence_violated',
    `${name} was not started: ${why}; wait until it has exited, or stop it manually`,
  );
}
