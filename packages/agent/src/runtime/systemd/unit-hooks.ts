import { type CommandEnd, plainEnvironment, runCommand } from '../../host/run-command.ts';
import type { HookCall, HookRunner } from '../contract/hook-contract.ts';
import { type HookPaths, requireAllowed, withPaths } from '../contract/hook-runner.ts';
import { RuntimeError } from '../contract/runtime-adapter.ts';
import { runtimeDirOf } from './manager-scope.ts';
import type { Systemctl } from './systemctl.ts';
import { sandboxAssignments, UNIT_SANDBOX } from './unit-sandbox.ts';

/** A hook gets this long to exit before it is killed. `systemd-run` gets a little longer. */
const STOP_SECONDS = 3;
const CLIENT_MS = 6_000;
const ASK_MS = 30_000;
/** A unit that never exists. Showing it gives systemd's defaults. */
const UNSAID = 'hoodcloud-says-nothing.service';

/** Runs hooks as transient units with the user, environment, sandbox and limits of the node's unit. */
export class UnitHooks implements HookRunner {
  readonly #unit: string;
  readonly #places: HookPaths;
  readonly #systemctl: Systemctl;

  constructor(unit: string, places: HookPaths, systemctl: Systemctl) {
    this.#unit = unit;
    this.#places = places;
    this.#systemctl = systemctl;
  }

  check(command: readonly string[]): void {
    requireAllowed(command, this.#places);
  }

  async run({ name, command, timeoutMs }: HookCall, signal: AbortSignal): Promise<CommandEnd> {
    const hookUnit = this.#hookUnit(name);
    const settings = [
      ...(await this.#sandbox()),
      `RuntimeMaxSec=${timeoutMs}ms`,
      `TimeoutStopSec=${STOP_SECONDS}`,
      `Description=Hook ${name} for ${this.#unit}`,
    ].flatMap((setting) => ['-p', setting]);
    const { user } = this.#systemctl.scope;
    const how = ['--quiet', '--wait', '--pipe', '--collect', '--service-type=exec', `--unit=${hookUnit}`];
    const began = performance.now();
    const end = await runCommand(
      {
        program: 'systemd-run',
        args: [...(user === null ? [] : ['--user']), ...how, ...settings, '--', ...withPaths(command, this.#places)],
        env: { ...plainEnvironment(), ...(user && { XDG_RUNTIME_DIR: runtimeDirOf(user) }) },
        cwd: '/',
        ...(user && { uid: user.uid, gid: user.gid }),
        timeoutMs: timeoutMs + CLIENT_MS,
      },
      signal,
    );
    if (end.timedOut) await this.end(name); // systemd-run was killed, but its unit is still running
    return { ...end, timedOut: end.timedOut || (end.code !== 0 && performance.now() - began >= timeoutMs) };
  }

  async end(name: string): Promise<void> {
    const unit = this.#hookUnit(name);
    const { code, stderr } = await this.#systemctl.run('stop', unit, AbortSignal.timeout(ASK_MS));
    if (code === 0 || /not loaded|not found/.test(stderr)) return;
    throw new RuntimeError('hook_still_running', `${unit} could not be stopped: ${stderr.trim()}`);
  }

  #hookUnit(name: string): string {
    return `hoodcloud-hook-${this.#unit.replace(/\.service$/, '')}-${name}.service`;
  }

  /** The settings of the node's unit that differ from systemd's defaults. */
  async #sandbox(): Promise<string[]> {
    const args = ['show', '--no-pager', '-p', UNIT_SANDBOX.join(','), '--', this.#unit, UNSAID];
    const { code, stdout, stderr } = await this.#systemctl.call('systemctl', args, AbortSignal.timeout(ASK_MS));
    const [own, unsaid] = stdout.split('\n\n');
    if (code !== 0 || own === undefined || unsaid === undefined) {
      throw new RuntimeError(
        'systemd_unreachable',
        `could not read the settings of ${this.#unit} from systemd: ${stderr}`,
      );
    }
    return sandboxAssignments(this.#unit, own, unsaid);
  }
}
