import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { AGENT_ON_HOST } from '@hoodcloud/testkit/host-lab/agent-on-host';
import type { HostLab } from '@hoodcloud/testkit/host-lab/host-lab';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { untilOrExplain } from '@hoodcloud/testkit/until';
import { expect, onTestFinished } from 'vitest';
import type { Names, Tutorial } from '../../documents/tutorial.ts';
import { ControlPlane } from '../stack/control-plane.ts';
import { bundlePrograms } from '../stack/programs.ts';
import { sharedStores } from '../stack/stores.ts';

interface Typing {
  /** Come before the names of the whole tutorial. */
  readonly names?: Names;
  /** Arguments that the page tells its reader to add, and `--yes` for the answer to a question. */
  readonly more?: readonly string[];
  readonly exit?: number;
}

/** A control plane that the lab's hosts can reach, until the test ends. */
export async function startPlane({ controlAddress }: HostLab): Promise<ControlPlane> {
  const programs = await bundlePrograms();
  onTestFinished(() => programs.dispose());
  const stores = await sharedStores();
  onTestFinished(() => stores.dispose());
  const plane = await ControlPlane.start({ programs, ...stores, bind: controlAddress, heartbeatSeconds: 2 });
  onTestFinished(() => plane.dispose());
  return plane;
}

/** Follows a tutorial against a control plane, and prints every command with its output. */
export class Reader {
  readonly #tutorial: Tutorial;
  readonly #plane: ControlPlane;
  readonly #names: Names;

  constructor(tutorial: Tutorial, plane: ControlPlane, names: Names = {}) {
    this.#tutorial = tutorial;
    this.#plane = plane;
    this.#names = names;
  }

  /** Runs the page's `hoodctl` command that contains `part`. @returns all that it printed */
  async types(part: string, { names, more = [], exit = 0 }: Typing = {}): Promise<string> {
    const words = [...this.#tutorial.arguments(part, { ...names, ...this.#names }), ...more];
    const { code, stdout, stderr } = await this.#plane.hoodctl.run(...words);
    const screen = `$ hoodctl ${words.join(' ')}\n${stderr}${stdout}`;
    process.stdout.write(`${screen}\n`);
    expect(code, screen).toBe(exit);
    return stderr + stdout;
  }

  /** Runs one of the page's commands as root on a host. */
  async typesOn(host: Host, part: string, names: Names = {}): Promise<string> {
    const command = this.#tutorial.command(part, { ...names, ...this.#names });
    const output = await host.sh(command.replace(/^hoodcloud-agent/, `node ${AGENT_ON_HOST.program}`));
    process.stdout.write(`${host.name}# ${command}\n${output}\n`);
    return output;
  }

  /** Saves the YAML block that starts with this path in the config directory. */
  async saves(path: string, names: Names = {}): Promise<void> {
    const file = join(this.#plane.configDir, path);
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, this.#tutorial.file(`# ${path}`, { ...names, ...this.#names }));
  }

  async untilNode(name: string, state: string, version?: string): Promise<void> {
    const node = () => this.#plane.hoodctl.node(name);
    const holds = async () => {
      const now = await node();
      return now.online && now.state === state && (!version || now.components[0]?.binary_version === version);
    };
    await untilOrExplain(`${name} to be ${state} on ${version ?? 'any version'}`, holds, node);
  }
}
