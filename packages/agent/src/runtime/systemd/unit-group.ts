import { removeDurably, replaceFile } from '../../host/atomic-file.ts';
import { readTextIfThere } from '../../host/read-if-there.ts';
import { isMeantToRun, RuntimeError, type RuntimeStatus, type StartOptions } from '../contract/runtime-adapter.ts';
import { safetyStopOf } from '../service/safety-stop.ts';
import type { SystemdService } from './systemd-service.ts';

/**
 * Several units that run one release, such as a beacon node and its validator client. They start in order and stop in
 * reverse, and one that fails fails them all. The component's own unit decides whether the component is running.
 *
 * A unit that an operator has stopped must stay stopped: its validator may be signing elsewhere. So before the stop, a
 * file next to each unit's hold records that it was running or had crashed, and only such units are started again.
 */
export class UnitGroup {
  readonly unit: string;
  readonly #own: SystemdService;
  readonly #all: readonly SystemdService[];
  readonly #others: readonly SystemdService[];
  /** The unit whose start failed last. Its log explains the failure. */
  #failed: SystemdService | null = null;

  /** @param all in start order, including `own` */
  constructor(own: SystemdService, all: readonly SystemdService[]) {
    this.unit = own.unit;
    this.#own = own;
    this.#all = all;
    this.#others = all.filter((service) => service !== own);
  }

  async prepare(): Promise<void> {
    for (const service of this.#all) await service.prepare();
  }

  async leave(): Promise<void> {
    for (const service of this.#all) await forget(service);
    for (const service of this.#all) await service.leave();
  }

  /** @throws RuntimeError also `unit_not_supported`, if a running unit could not be checked after its start */
  async requireReady(): Promise<void> {
    for (const service of this.#all) await service.requireReady();
    const own = await this.#own.status();
    for (const service of this.#others) {
      const other = await service.status();
      if (other.wantedRunning && !isMeantToRun(own) && !own.held) {
        const problem = `${this.unit} is stopped while ${service.unit} runs the same release, and a stopped node gets no health check`;
        throw new RuntimeError('unit_not_supported', `${problem}: start ${this.unit}, or stop ${service.unit} too`);
      }
      if (other.state === 'running' && !other.crashed && other.runningChecksum === null) {
        const problem = `${service.unit} is upgraded together with ${this.unit}, but none of its processes runs install_path`;
        throw new RuntimeError(
          'unit_not_supported',
          `${problem}: check its start command and the agent's configuration`,
        );
      }
    }
  }

  async warnings(): Promise<string[]> {
    const order = this.#all.map(({ unit }) => unit).join(', ');
    const found = await Promise.all(this.#all.map((service) => service.warnings()));
    return [
      `these units run the same release, so they are stopped together and started in order: ${order}`,
      ...found.flat(),
    ];
  }

  async status(): Promise<RuntimeStatus> {
    const [own, others] = await Promise.all([
      this.#own.status(),
      Promise.all(this.#others.map(async (service) => ({ ...(await service.status()), unit: service.unit }))),
    ]);
    return { ...groupStatus(own, others), companions: others };
  }

  isHeld(): Promise<boolean> {
    return this.#own.isHeld();
  }

  /** The own unit is last here and in `release`, so that its hold shows whether an interrupted call had finished. */
  async hold(purpose?: 'stays_down'): Promise<void> {
    for (const service of [...this.#others, this.#own]) {
      await remember(service);
      await service.hold(purpose);
    }
  }

  async release(): Promise<void> {
    for (const service of [...this.#others, this.#own]) await service.release();
  }

  async stop(signal: AbortSignal, isByHand?: boolean): Promise<void> {
    // All first, because systemd may stop a unit along with another.
    for (const service of this.#all) await remember(service, 'keep');
    for (const service of this.#all.toReversed()) await service.stop(signal, isByHand);
  }

  /** A stop that timed out has not reached the remaining units, so it is continued here. */
  async waitUntilGone(signal: AbortSignal): Promise<void> {
    for (const service of this.#all.toReversed()) {
      await service.stop(signal);
      await service.waitUntilGone(signal);
    }
  }

  async start(options: StartOptions): Promise<void> {
    this.#failed = null;
    const errors: unknown[] = [];
    const leftStopped: SystemdService[] = [];
    for (const service of this.#all) {
      const [before, status] = await Promise.all([remembered(service), service.status()]);
      if (service !== this.#own && before === null && !isMeantToRun(status)) {
        leftStopped.push(service);
        continue;
      }
      try {
        // An earlier unit may use up the timeout with a migration. The health check then watches the remaining ones.
        await (options.signal.aborted && options.leaveActivating ? service.queueStart() : service.start(options));
      } catch (error) {
        this.#failed ??= service;
        // A unit that was broken before the stop must not keep the others down, least of all in a rollback.
        if (before !== 'crashed') {
          // After a clean exit it would look as if an operator had stopped it, and the rollback would skip it.
          if (status.held && !isMeantToRun(await service.status())) await service.hold();
          throw error;
        }
        errors.push(error);
      }
      await forget(service);
    }
    // Last, because a unit that starts would pull in those that it `Wants=`.
    for (const service of leftStopped) await service.release();
    if (errors.length > 0) throw errors[0];
  }

  async expectStop(isExpected: boolean): Promise<void> {
    for (const service of this.#all) await service.expectStop(isExpected);
  }

  async confirm(): Promise<void> {
    for (const service of this.#all) await service.confirm();
  }

  async reloadDaemon(): Promise<void> {
    for (const service of this.#all) await service.reloadDaemon();
  }

  /** The log of the unit that failed, or else of the component's own. */
  async logTail(maxLines: number): Promise<string[]> {
    let failed = this.#failed;
    for (const service of [this.#own, ...this.#others]) {
      const { crashed, restarts } = await service.status();
      if (crashed || restarts > 0) failed ??= service;
    }
    return (failed ?? this.#own).logTail(maxLines);
  }
}

function recordOf({ holdPath }: SystemdService): string {
  return `${holdPath}.before`;
}

/**
 * Records whether the unit has to start again. A held unit is down because of an upgrade, so its record stands.
 * @param ifStopped `keep` for a stop, which may be a repeated one
 */
async function remember(service: SystemdService, ifStopped: 'forget' | 'keep' = 'forget'): Promise<void> {
  const status = await service.status();
  if (status.held) return;
  const isFinal = status.crashed && (await safetyStopOf(service, status)) !== undefined;
  if (isMeantToRun(status) && !isFinal) await replaceFile(recordOf(service), status.crashed ? 'crashed' : 'running');
  else if (ifStopped === 'forget') await forget(service);
}

function remembered(service: SystemdService): Promise<string | null> {
  return readTextIfThere(recordOf(service));
}

async function forget(service: SystemdService): Promise<void> {
  if ((await remembered(service)) !== null) await removeDurably(recordOf(service));
}

/** The status of a component from those of its own unit and of the other units that run its release. */
export function groupStatus(own: RuntimeStatus, others: readonly RuntimeStatus[]): RuntimeStatus {
  const all = [own, ...others];
  const anyHeld = all.some(({ held }) => held);
  const isPartlyStopped = others.some(
    ({ state }) => state === 'stopping' || (own.state === 'stopped' && state !== 'stopped'),
  );
  const state = anyHeld && isPartlyStopped ? 'stopping' : own.state;
  const running = [own, ...others.filter((other) => other.state === 'running')];
  const notOnInstalled = running.find(({ runningChecksum }) => runningChecksum !== own.installedChecksum);
  return {
    ...own,
    state,
    // "Stopped and held" must mean that none can start, and "running and not held" that none is kept from it.
    held: state === 'stopped' ? own.held : anyHeld,
    restarts: all.reduce((sum, { restarts }) => sum + restarts, 0),
    runningChecksum: (notOnInstalled ?? own).runningChecksum,
    crashed: own.crashed === true || (own.wantedRunning && others.some(({ crashed }) => crashed)),
    activating: all.some(({ activating }) => activating),
  };
}
