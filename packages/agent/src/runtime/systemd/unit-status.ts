import { readdirSync, readFileSync, statSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { errnoOf } from '../../errors/agent-error.ts';
import { followLinks } from '../../host/atomic-file.ts';
import { allPids, executableOf, type ProcessIdentity, readProcess } from '../../host/process-table.ts';
import { NOT_THERE } from '../../host/read-if-there.ts';
import { type RuntimeStatus, ServiceMasked, ServiceUnloaded } from '../contract/runtime-adapter.ts';
import type { Systemctl } from './systemctl.ts';
import { type UnitView, unitState } from './unit-properties.ts';
import type { UnitSettings } from './unit-settings.ts';

/** Where the tree of control groups may be mounted: unified, hybrid, and the named hierarchy of cgroup v1. */
const CGROUP_ROOTS = ['/sys/fs/cgroup', '/sys/fs/cgroup/unified', '/sys/fs/cgroup/systemd'];

/** A unit and the processes of its control group at one moment. */
export interface StatusSample {
  readonly view: UnitView;
  readonly processes: readonly ProcessIdentity[];
  readonly state: RuntimeStatus['state'];
}

/** Reads the state of one unit, and reports when it cannot be managed. */
export class UnitStatusReader {
  readonly unit: string;
  protected readonly systemctl: Systemctl;
  readonly #childrenStay: boolean;

  /** @param childrenStay only the main process counts as the unit's */
  constructor(unit: string, systemctl: Systemctl, childrenStay = false) {
    this.unit = unit;
    this.#childrenStay = childrenStay;
    this.systemctl = systemctl;
  }

  /** @throws RuntimeError `unit_not_loaded` | `systemd_unreachable` */
  async look(): Promise<StatusSample> {
    return this.#lookOf(await this.systemctl.show(this.unit));
  }

  /** The unit's state and settings. @throws RuntimeError `unit_not_loaded` | `systemd_unreachable` */
  async lookAtSettings(): Promise<{ found: StatusSample; settings: UnitSettings }> {
    const { view, settings } = await this.systemctl.showWhole(this.unit);
    return { found: await this.#lookOf(view), settings };
  }

  async #lookOf(view: UnitView): Promise<StatusSample> {
    const processes = await this.processesOf(view.controlGroup, view.mainPid);
    const state = unitState(view, processes.length);
    if (view.loadState !== 'loaded') throw this.#notLoaded(view.loadState, state === 'stopped');
    return { view, processes, state };
  }

  async processesOf(controlGroup: string, mainPid: number | null): Promise<ProcessIdentity[]> {
    const all = await processesOf(controlGroup, mainPid);
    return this.#childrenStay ? all.filter(({ pid }) => pid === mainPid) : all;
  }

  async settings(): Promise<UnitSettings> {
    const [settings] = await this.systemctl.settings([this.unit]);
    if (settings === undefined) throw this.#notLoaded('unknown');
    return settings;
  }

  #notLoaded(loadState: string, isDown = false): ServiceUnloaded {
    const why: Record<string, string> = { 'not-found': 'there is no such unit', masked: 'the unit is masked' };
    const sentence = `${this.unit} cannot be managed: ${why[loadState] ?? `its load state is ${loadState}`}. Check the unit in the agent's configuration.`;
    return new (loadState === 'masked' ? ServiceMasked : ServiceUnloaded)(sentence, isDown);
  }
}

/** The live processes of a unit's control group and of the groups below it, the main one first. */
async function processesOf(controlGroup: string, mainPid: number | null): Promise<ProcessIdentity[]> {
  if (controlGroup === '' || controlGroup === '/') return [];
  const groups = CGROUP_ROOTS.map((root) => pidsBelow(join(root, controlGroup)));
  const pids = [...new Set(groups.flat())].sort((a, b) => Number(b === mainPid) - Number(a === mainPid));
  const entries = await Promise.all(pids.map(readProcess));
  return entries.flatMap((entry) => (entry && !entry.zombie ? [{ pid: entry.pid, startedAt: entry.startedAt }] : []));
}

/** Synchronous, because the kernel answers from memory and the thread pool would only add to the downtime. */
function pidsBelow(folder: string): number[] {
  try {
    if (statSync(folder, { throwIfNoEntry: false }) === undefined) return []; // far cheaper than the error
    const pids = readFileSync(join(folder, 'cgroup.procs'), 'utf8').split('\n').filter(Boolean).map(Number);
    const entries = readdirSync(folder, { withFileTypes: true });
    const below = entries.filter((entry) => entry.isDirectory()).map((entry) => pidsBelow(join(folder, entry.name)));
    return pids.concat(...below);
  } catch (error) {
    if (['ENODEV', ...NOT_THERE].includes(errnoOf(error) ?? '')) return []; // a cgroup is removed when its last process exits
    throw error;
  }
}

/** The agent runs the binary itself in trial runs, hooks and supervised processes. */
const AGENTS_OWN = /^hoodcloud-(agent|hook-)/;

/** The services with a process that runs this file, or a file that has since been replaced by it. */
export async function unitsRunning(installPath: string): Promise<string[]> {
  const target = await followLinks(installPath);
  const pids = allPids();
  // A process may exit at any time, or belong to a user whose processes cannot be inspected.
  const units = await Promise.all(pids.map((pid) => unitIfRunning(pid, target).catch(() => null)));
  return [...new Set(units.filter((unit) => unit !== null))].filter((unit) => !AGENTS_OWN.test(unit)).sort();
}

async function unitIfRunning(pid: number, target: string): Promise<string | null> {
  return (await executableOf(pid)) === target ? serviceIn(await readFile(`/proc/${pid}/cgroup`, 'utf8')) : null;
}

/** The innermost unit in /proc/PID/cgroup, if it is a service. Containers and login sessions are scopes. */
export function serviceIn(cgroups: string): string | null {
  // systemd uses one of these two hierarchies, and the other may exist as well.
  const names = (cgroups.match(/^(0:|\d+:name=systemd):.*$/gm) ?? []).flatMap((line) => line.split('/'));
  const unit = names.findLast((name) => /\.(service|scope)$/.test(name));
  return unit?.endsWith('.service') ? unit : null;
}
