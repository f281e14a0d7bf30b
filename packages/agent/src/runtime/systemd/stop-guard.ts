import { mkdir, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { removeFolderIfEmpty, replaceFile } from '../../host/atomic-file.ts';
import { RuntimeError } from '../contract/runtime-adapter.ts';
import type { ManagerScope } from './manager-scope.ts';
import type { Systemctl } from './systemctl.ts';
import type { UnitView } from './unit-properties.ts';
import type { UnitSettings } from './unit-settings.ts';

/** Sorts after the operator's drop-ins, so that its settings win. */
const DROP_IN = 'zzzz-hoodcloud-stop.conf';
const CONTENT = `# Written by hoodcloud-agent before a stop; removed after the next successful start. It keeps systemd from
# killing a node that is flushing or migrating data, and from running actions such as a reboot when the unit exits.
[Unit]
JobTimeoutSec=infinity
JobRunningTimeoutSec=infinity
SuccessAction=none
FailureAction=none
StartLimitAction=none

[Service]
TimeoutStartSec=infinity
TimeoutStopSec=infinity
SendSIGKILL=no
`;

/**
 * A runtime drop-in that keeps systemd from forcing a stop. It disables SIGKILL after `TimeoutStopSec=`, SIGKILL of the
 * remaining processes under `KillMode=mixed`, job timeouts, and actions that reboot the host. It also lifts
 * `TimeoutStartSec=`, which would kill the new version during a migration. `WatchdogSec=` and `RuntimeMaxSec=` are left
 * alone, because neither applies while a unit stops.
 */
export class StopGuard {
  readonly #unit: string;
  readonly #systemctl: Systemctl;
  readonly #path: string;

  constructor(unit: string, systemctl: Systemctl) {
    this.#unit = unit;
    this.#systemctl = systemctl;
    this.#path = stopGuardPath(unit, systemctl.scope);
  }

  /**
   * Ensures that the next stop is not forced. Does nothing if the unit's settings are already safe.
   * @param settings of the unit as it is now
   * @throws RuntimeError `stop_not_safe` when systemd would still force the stop
   */
  async raise(settings: UnitSettings): Promise<void> {
    if (forcedBy(settings).length === 0 && !startCanTimeOut(settings)) return;
    await mkdir(dirname(this.#path), { recursive: true, mode: 0o755 });
    await replaceFile(this.#path, CONTENT);
    await this.#systemctl.daemonReload();
    const [now] = await this.#systemctl.settings([this.#unit]);
    const left = now === undefined ? [] : forcedBy(now);
    if (left.length === 0) return;
    throw new RuntimeError(
      'stop_not_safe',
      `systemd could kill ${this.#unit} while it stops (${left.join(', ')}), despite ${this.#path}: look for another drop-in with these settings`,
    );
  }

  /**
   * Restores the unit's own settings.
   * @param seen the unit's current state, if known; it lists the drop-ins that systemd has loaded
   */
  async lower(seen?: UnitView): Promise<void> {
    await rm(this.#path, { force: true });
    await removeFolderIfEmpty(dirname(this.#path));
    const { files } = seen ?? (await this.#systemctl.show(this.#unit));
    if (files.includes(this.#path)) await this.#systemctl.daemonReload();
  }
}

/** Path of a unit's stop guard drop-in. */
export function stopGuardPath(unit: string, { runtimeFolder }: ManagerScope): string {
  return join(runtimeFolder, `${unit}.d`, DROP_IN);
}

/** A start of `Type=simple` or `exec` completes immediately, unless a command runs before it. */
function startCanTimeOut({ startTimeout, type, startPre }: UnitSettings): boolean {
  return startTimeout !== 'infinity' && (startPre !== '' || !['simple', 'exec', 'idle'].includes(type));
}

/** The settings that could force a stop of the unit. */
function forcedBy({ stopTimeout, killMode, sendsSigkill, drastic }: UnitSettings): string[] {
  return [
    ...(stopTimeout === 'infinity' ? [] : [`TimeoutStopSec=${stopTimeout}`]),
    ...(killMode === 'mixed' && sendsSigkill ? ['KillMode=mixed with SendSIGKILL=yes'] : []),
    ...drastic,
  ];
}
