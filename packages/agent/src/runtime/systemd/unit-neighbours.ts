import { setTimeout as sleep } from 'node:timers/promises';
import { removeDurably, replaceFile } from '../../host/atomic-file.ts';
import { readTextIfThere } from '../../host/read-if-there.ts';
import { readJsonIfIntact } from '../../host/record-file.ts';
import { RuntimeError } from '../contract/runtime-adapter.ts';
import { lstatIfThere } from '../tree/tree-entry.ts';
import type { Systemctl } from './systemctl.ts';
import type { UnitSettings } from './unit-settings.ts';

const POLL_MS = 100;
const RUNS = ['active', 'activating', 'reloading'];

/** Names of the related units that were active before the stop. */
interface Around {
  /** Path, timer and socket units that start it. They fail with `trigger-limit-hit` if the hold blocks them often. */
  readonly triggers: readonly string[];
  /** Units that systemd stops with it (`Requires=`, `BindsTo=`, `PartOf=`, …), transitively. */
  readonly dependents: readonly string[];
}

const NOTHING: Around = { triggers: [], dependents: [] };

/**
 * Restarts the related units that an upgrade stops. They are recorded on disk before the stop and until they run again,
 * so the list survives a crash or a rollback.
 */
export class UnitNeighbours {
  readonly #unit: string;
  readonly #systemctl: Systemctl;
  readonly #path: string;

  /** @param path the file that records them; its directory must exist */
  constructor(unit: string, systemctl: Systemctl, path: string) {
    this.#unit = unit;
    this.#systemctl = systemctl;
    this.#path = path;
  }

  /** Durably records the related units that are active, adding to those of an earlier stop in the same upgrade. */
  async remember({ triggeredBy, stoppedWithIt }: UnitSettings): Promise<void> {
    if (triggeredBy.length === 0 && stoppedWithIt.length === 0) return;
    const triggers = (await this.#systemctl.settings(triggeredBy)).filter(isUp).map(({ id }) => id);
    const dependents = (await this.#withTheirOwn(stoppedWithIt)).filter(isUp).map(({ id }) => id);
    const before = await this.#remembered();
    const around: Around = {
      triggers: [...new Set([...before.triggers, ...triggers])],
      dependents: [...new Set([...before.dependents, ...dependents])],
    };
    if (around.triggers.length + around.dependents.length === 0) return;
    await replaceFile(this.#path, `${JSON.stringify(around)}\n`);
  }

  /** A socket can only be opened again while its service is down. */
  async openSockets(): Promise<void> {
    const { triggers } = await this.#remembered();
    await this.#startAll(triggers.filter((name) => name.endsWith('.socket')));
  }

  /** Starts the recorded units and waits until they are active. A unit whose condition is not met is skipped. */
  async bringBack(signal: AbortSignal): Promise<void> {
    const { triggers, dependents } = await this.#remembered();
    const all = [...triggers, ...dependents];
    if (all.length === 0) return;
    await this.#startAll(all);
    for (;;) {
      const units = await this.#systemctl.settings(all);
      const missing = units.filter((unit) => !isSettled(unit));
      const failed = missing.find(
        ({ activeState, jobQueued }) => ['failed', 'inactive'].includes(activeState) && !jobQueued,
      );
      if (failed !== undefined) throw this.#notBack(failed.id, failed.activeState);
      if (missing[0] === undefined) return this.forget();
      if (signal.aborted) throw this.#notBack(missing[0].id, missing[0].activeState);
      await sleep(POLL_MS);
    }
  }

  /** Queues their starts without waiting. Those ordered after a unit that is still activating wait for it. */
  async queueStarts(): Promise<void> {
    const { triggers, dependents } = await this.#remembered();
    await this.#startAll([...triggers, ...dependents]);
    await this.forget();
  }

  async forget(): Promise<void> {
    if ((await readTextIfThere(this.#path)) !== null) await removeDurably(this.#path);
  }

  async #startAll(names: readonly string[]): Promise<void> {
    for (const { id, activeState } of await this.#systemctl.settings(names)) {
      if (RUNS.includes(activeState)) continue;
      const patience = AbortSignal.timeout(60_000);
      if (activeState === 'failed') await this.#systemctl.resetFailed(id, patience);
      // a target would start all that it wants, also what an operator has stopped
      const jobMode = id.endsWith('.target') ? 'ignore-dependencies' : 'replace';
      const refused = await this.#systemctl.requestStart(id, patience, jobMode);
      if (refused !== '') throw this.#notBack(id, refused);
    }
  }

  async #withTheirOwn(names: readonly string[]): Promise<UnitSettings[]> {
    const found = new Map<string, UnitSettings>();
    let open = [...names];
    while (open.length > 0) {
      const level = await this.#systemctl.settings(open);
      for (const unit of level) found.set(unit.id, unit);
      open = [...new Set(level.flatMap(({ stoppedWithIt }) => stoppedWithIt))].filter(
        (name) => !found.has(name) && name !== this.#unit,
      );
    }
    return [...found.values()];
  }

  async #remembered(): Promise<Around> {
    if (lstatIfThere(this.#path) === null) return NOTHING; // the usual case, and faster than a read while the node is down
    // A damaged record must not keep the node itself from starting.
    return { ...NOTHING, ...(await readJsonIfIntact<Partial<Around>>(this.#path)) };
  }

  #notBack(name: string, why: string): RuntimeError {
    return new RuntimeError(
      'neighbour_not_started',
      `${this.#unit} is running, but the related unit ${name}, which was active before the stop, did not start again: ${why}; see \`systemctl status ${name}\``,
    );
  }
}

function isUp({ activeState }: UnitSettings): boolean {
  return RUNS.includes(activeState);
}

function isSettled({ activeState, conditionMet, loadState, jobQueued }: UnitSettings): boolean {
  if (activeState === 'active' || loadState !== 'loaded') return true;
  return activeState === 'inactive' && !jobQueued && !conditionMet;
}
