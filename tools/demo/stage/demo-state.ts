import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { allFree } from '@hoodcloud/controlplane/embedded/child-server';
import { freePortRange } from './free-ports.ts';
import { DEMO_COMMAND } from './programs.ts';

/** Ports that later runs must reuse, because the validators' configs and the manifests contain them. */
export interface KeptPorts {
  readonly artifacts: number;
  /** The first of twelve: three for each validator. */
  readonly firstValidator: number;
}

/** Every port of one run. */
export interface DemoPorts extends KeptPorts {
  readonly api: number;
  readonly gateway: number;
  readonly temporalUi: number;
}

/** What one run leaves for the next. */
export interface DemoState {
  readonly chain: 'cometbft' | 'stand-in';
  readonly ports: KeptPorts;
}

/** The demo's data directory and its saved state. */
export class DemoFolder {
  readonly path: string;

  constructor(path: string) {
    this.path = resolve(path);
    mkdirSync(this.path, { recursive: true, mode: 0o755 });
  }

  /** A path inside the directory. */
  at(...parts: string[]): string {
    return join(this.path, ...parts);
  }

  /** Null before the first run. */
  read(): DemoState | null {
    if (!existsSync(this.#stateFile)) return null;
    return JSON.parse(readFileSync(this.#stateFile, 'utf8')) as DemoState;
  }

  write(state: DemoState): void {
    writeFileSync(`${this.#stateFile}.new`, `${JSON.stringify(state, null, 2)}\n`, { mode: 0o600 });
    renameSync(`${this.#stateFile}.new`, this.#stateFile);
  }

  /** Deletes everything in the directory. */
  clear(): void {
    rmSync(this.path, { recursive: true, force: true });
    mkdirSync(this.path, { recursive: true, mode: 0o755 });
  }

  get #stateFile(): string {
    return this.at('state.json');
  }
}

const PORTS_OF_A_CHAIN = 12;

/** Ports for a chain that doesn't exist yet. */
export async function chooseKeptPorts(): Promise<KeptPorts> {
  return { artifacts: await freePortRange(1, 8765), firstValidator: await freePortRange(PORTS_OF_A_CHAIN, 26_656) };
}

/**
 * The saved ports, plus the other ports of this run, which are the default ones if free.
 * @throws PortTaken when a saved port is in use
 */
export async function choosePorts({ artifacts, firstValidator }: KeptPorts): Promise<DemoPorts> {
  const chain = Array.from({ length: PORTS_OF_A_CHAIN }, (_, index) => firstValidator + index);
  for (const port of [artifacts, ...chain]) {
    if (!(await allFree([port]))) throw new PortTaken(port);
  }
  const api = await freePortRange(1, 8080);
  const gateway = await freePortRange(1, 9090);
  const temporalUi = await freePortRange(1, 8233);
  return { artifacts, firstValidator, api, gateway, temporalUi };
}

/** Another program listens where an earlier run of the demo did. */
export class PortTaken extends Error {
  readonly code = 'port_taken';

  constructor(port: number) {
    super(
      `Port ${port} is in use, and the data of an earlier run needs it. Stop any other running demo, or start over with ${DEMO_COMMAND} --reset.`,
    );
  }
}
