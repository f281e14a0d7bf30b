import type { ReserveBuilder } from '../../host/disk-reserve.ts';
import type { DownloadPolicy } from '../artifacts/download/download-policy.ts';
import { reserveServiceFiles } from '../backup/reserve-files.ts';
import type { HookRunner } from '../contract/hook-contract.ts';
import { noHooks } from '../contract/hook-runner.ts';
import {
  type RuntimeAdapter,
  RuntimeError,
  type RuntimeStatus,
  type StartOptions,
} from '../contract/runtime-adapter.ts';
import { FileAdapter } from '../files/file-adapter.ts';
import type { Systemctl } from './systemctl.ts';
import { type SystemdParts, SystemdService, type SystemdUnit } from './systemd-service.ts';
import { UnitGroup } from './unit-group.ts';
import { UnitHooks } from './unit-hooks.ts';
import { unitsRunning } from './unit-status.ts';

const LIST_IT = 'add it to runtime.additional_units in agent.yaml';

/** A component that runs under systemd, from the agent's configuration. */
export interface SystemdComponent extends DownloadPolicy, SystemdUnit {
  readonly releasesDir?: string | null;
  readonly configRoots: readonly string[];
  readonly hookPrograms?: readonly string[];
  /** Every unit that runs this release, in start order and including `unit`. Default: only `unit`. */
  readonly releaseUnits?: readonly ReleaseUnit[];
}

export interface ReleaseUnit {
  readonly unit: string;
  readonly dataDir: string;
  readonly systemctl: Systemctl;
}

/** Manages a binary, its configs and the systemd unit that runs it (spec "Systemd Adapter"). See `RuntimeAdapter`. */
export class SystemdAdapter extends FileAdapter implements RuntimeAdapter {
  readonly runtimeType = 'systemd';
  readonly hooks: HookRunner;
  readonly #component: SystemdComponent;
  readonly #service: SystemdService | UnitGroup;
  readonly #holdDir: string;

  constructor(component: SystemdComponent, parts: SystemdParts) {
    super({ ...component, hashes: parts.hashes });
    const { unit, hookPrograms = [] } = component;
    this.hooks = component.childrenStay
      ? noHooks('hooks are not supported when upgrading the agent itself: remove them')
      : new UnitHooks(unit, { ...component, hookPrograms }, parts.systemctl);
    this.#component = component;
    this.#holdDir = component.holdDir ?? parts.systemctl.scope.holdDir;
    this.#service = serviceOf(component, parts);
  }

  serviceName(): string {
    return this.#service.unit;
  }

  prepare(): Promise<void> {
    return this.#service.prepare();
  }

  leave(): Promise<void> {
    return this.#service.leave();
  }

  status(): Promise<RuntimeStatus> {
    return this.#service.status();
  }

  isHeld(): Promise<boolean> {
    return this.#service.isHeld();
  }

  protected override async serviceProcess(): Promise<number | null> {
    return (await this.status()).mainPid;
  }

  protected override reserveForService(reserve: ReserveBuilder): Promise<void> {
    return reserveServiceFiles(reserve, this.#holdDir, this.#component.releaseUnits?.length || 1);
  }

  start(options: StartOptions): Promise<void> {
    return this.#service.start(options);
  }

  stop(signal: AbortSignal, isByHand?: boolean): Promise<void> {
    return this.#service.stop(signal, isByHand);
  }

  expectStop(isExpected: boolean): Promise<void> {
    return this.#service.expectStop(isExpected);
  }

  waitUntilGone(signal: AbortSignal): Promise<void> {
    return this.#service.waitUntilGone(signal);
  }

  override async requireReady(): Promise<void> {
    try {
      await this.#service.requireReady();
    } catch (error) {
      if (!(error instanceof RuntimeError) || error.code !== 'fence_violated') throw error;
      // A validator client that writes below the beacon node's data directory looks like a second beacon node.
      const others = (await this.#unlistedUnits()).join(', ');
      if (others === '') throw error;
      const hint = `if that is ${others} and it has another role, such as a validator client, ${LIST_IT} instead`;
      throw new RuntimeError(error.code, `${error.message}; ${hint}`, { cause: error });
    }
  }

  override async warnings(): Promise<string[]> {
    const unlisted = (await this.#unlistedUnits()).map(
      (other) =>
        `${other} also runs ${this.#component.installPath}, and would keep running the old version after an upgrade: ${LIST_IT}`,
    );
    return [...(await super.warnings()), ...(await this.#service.warnings()), ...unlisted];
  }

  /** Units that run the same file but are not restarted with it. */
  async #unlistedUnits(): Promise<string[]> {
    const { unit, installPath, releaseUnits = [], childrenStay } = this.#component;
    const listed = [unit, ...releaseUnits.map((one) => one.unit)];
    return childrenStay ? [] : (await unitsRunning(installPath)).filter((name) => !listed.includes(name));
  }

  hold(purpose?: 'stays_down'): Promise<void> {
    return this.#service.hold(purpose);
  }

  release(): Promise<void> {
    return this.#service.release();
  }

  override reloadDaemon(): Promise<void> {
    return this.#service.reloadDaemon();
  }

  confirm(): Promise<void> {
    return this.#service.confirm();
  }

  logTail(maxLines: number): Promise<string[]> {
    return this.#service.logTail(maxLines);
  }
}

function serviceOf(component: SystemdComponent, parts: SystemdParts): SystemdService | UnitGroup {
  const { releaseUnits = [] } = component;
  const ownIndex = releaseUnits.findIndex(
    ({ unit, systemctl }) => unit === component.unit && systemctl.scope.user?.uid === parts.systemctl.scope.user?.uid,
  );
  const services: SystemdService[] = releaseUnits.map(({ unit, dataDir, systemctl }, index) => {
    const siblingProcesses = async () =>
      (await Promise.all(services.toSpliced(index, 1).map((sibling) => sibling.processes()))).flat();
    return new SystemdService({ ...component, unit, dataDir, siblingProcesses }, { ...parts, systemctl });
  });
  const own = services[ownIndex];
  return own === undefined || services.length === 1
    ? new SystemdService(component, parts)
    : new UnitGroup(own, services);
}
