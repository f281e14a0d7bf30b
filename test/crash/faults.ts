import { setTimeout as sleep } from 'node:timers/promises';
import type { GatewayFixture } from '@hoodcloud/controlplane/testing/gateway/gateway-fixture';
import { until } from '@hoodcloud/testkit/until';
import type { Fault } from './crash-cells.ts';
import type { CrashHost } from './crash-host.ts';
import { keepFull, NODE_FOLDERS } from './full-disk.ts';

/** The gateway that the agents of one lane talk to: a fault of its own takes it away. */
export class LaneGateway {
  readonly #fixture: GatewayFixture;
  #running: Awaited<ReturnType<GatewayFixture['gateway']>>;

  private constructor(fixture: GatewayFixture, running: Awaited<ReturnType<GatewayFixture['gateway']>>) {
    this.#fixture = fixture;
    this.#running = running;
  }

  static async listen(fixture: GatewayFixture, address: string): Promise<LaneGateway> {
    return new LaneGateway(fixture, await fixture.gateway({ listen: `${address}:0` }));
  }

  /** `host:port`; the same after a return. */
  get address(): string {
    return this.#running.address;
  }

  async stop(): Promise<void> {
    await this.#running.stop();
  }

  async comeBack(): Promise<void> {
    this.#running = await this.#fixture.gateway({ listen: this.address });
  }
}

/** What a fault acts on. */
export interface Stage {
  readonly crash: CrashHost;
  readonly gateway: LaneGateway;
  /** The agent's process, which has stopped itself. */
  readonly pid: number;
  readonly attemptId: string;
  /** Asks the control plane for the result, because the agent may be unable to write its record. */
  readonly hasEnded: () => Promise<boolean>;
  /** Called between boot and agent. */
  readonly atBoot: () => Promise<void>;
}

/** Long enough for the agent to notice that the network is down. */
const CUT_MS = 1_500;

/** Makes the fault, lets it last as long as it does, and ends it; the agent has work to do afterwards, or none. */
export const FAULT_ACTIONS: Readonly<Record<Fault, (stage: Stage) => Promise<void>>> = {
  agent_killed: ({ crash, pid }) => crash.signalAgent('KILL', pid),

  power_lost: async ({ crash, atBoot }) => {
    await crash.powerCycleWithoutAgent();
    await atBoot();
    await crash.startAgent();
  },

  disk_full: (stage) => whileFull(stage),

  read_only: (stage) => whileReadOnly(stage, NODE_FOLDERS),

  network_cut: async ({ crash, pid }) => {
    await crash.host.cut();
    await crash.signalAgent('CONT', pid);
    await sleep(CUT_MS); // the fault is a time without network
    await crash.host.heal();
  },

  control_plane_gone: async ({ crash, gateway, pid, attemptId }) => {
    const stopped = gateway.stop(); // it waits for its agents, and this one is frozen
    await crash.signalAgent('CONT', pid);
    await stopped;
    await until('the agent to end its work alone', () => crash.hasSettled(attemptId));
    await gateway.comeBack();
  },
};

/** Fills the small disk until the agent has reported a result. @param once leaves what the agent frees to it */
export async function whileFull({ crash, pid, hasEnded }: Stage, once = false): Promise<void> {
  const free = keepFull((await crash.view()).root, once);
  try {
    await crash.signalAgent('CONT', pid);
    await until('the agent to say how it ended', hasEnded);
  } finally {
    free();
  }
}

/** Makes the folders read-only until the agent has reported a result. */
export async function whileReadOnly({ crash, pid, hasEnded }: Stage, folders: readonly string[]): Promise<void> {
  const makeWritable = await makeReadOnly(crash, folders);
  await crash.signalAgent('CONT', pid);
  await until('the agent to say how it ended', hasEnded);
  await makeWritable();
}

/** Mounts over the folders, because a file system that has writers cannot be remounted. @returns the undo */
export async function makeReadOnly({ host }: CrashHost, folders: readonly string[]): Promise<() => Promise<unknown>> {
  await host.sh(folders.map((path) => `mount --bind -o ro ${path} ${path}`).join('\n'));
  return () => host.sh(`umount --lazy ${folders.join(' ')}`);
}
