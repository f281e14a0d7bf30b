import { type CommandResult, CommandType, Operation } from '@hoodcloud/contracts/wire/agent-v1';
import { AGENT_ON_HOST, installAgent } from '@hoodcloud/testkit/host-lab/agent-on-host';
import type { CommandOutcome } from '@hoodcloud/testkit/host-lab/lab-command';
import { vi } from 'vitest';
import { TestGateway } from '../test-gateway.ts';
import { CONFIG, configOf, type LocalCliNode, type Version } from './hand-node.ts';

const PATIENT = { timeout: 240_000, interval: 50 };

/** A host with an installed agent and a shell, and a gateway that can be disconnected. */
export class LocalCliHost {
  readonly node: LocalCliNode;
  readonly #controlAddress: string;
  #gateway = new TestGateway();

  private constructor(node: LocalCliNode, controlAddress: string) {
    this.node = node;
    this.#controlAddress = controlAddress;
  }

  /** @param controlAddress of the lab, where the gateway listens */
  static async make(node: LocalCliNode, controlAddress: string): Promise<LocalCliHost> {
    const made = new LocalCliHost(node, controlAddress);
    await made.#gateway.listen(0, controlAddress);
    const config = {
      control_plane: { address: `${controlAddress}:${made.#gateway.port}` },
      state_dir: AGENT_ON_HOST.stateDir,
      allow_http_hosts: [controlAddress],
      components: [node.component],
    };
    await installAgent(node.host, JSON.stringify(config), 'good-token');
    return made;
  }

  /** Upgrades through the gateway, and writes a config that names the version. */
  upgrade(attemptId: string, from: Version, to: Version): Promise<CommandResult> {
    return this.#does(Operation.UPGRADE, attemptId, from, to);
  }

  /** Confirms the `upgrade` with the same arguments, as after a passed health check. */
  confirm(attemptId: string, from: Version, to: Version): Promise<CommandResult> {
    return this.#does(Operation.CONFIRM, attemptId, from, to);
  }

  /** The control plane is gone and the host has no network. */
  async isolate(): Promise<void> {
    this.#gateway.server.forceShutdown();
    await this.node.host.cut('cable');
  }

  /** Restores the network and the gateway, and restarts the agent. */
  async reconnect(): Promise<void> {
    const { port } = this.#gateway;
    this.#gateway.server.forceShutdown(); // still listening if the host was never isolated
    this.#gateway = new TestGateway();
    await this.#gateway.listen(port, this.#controlAddress);
    await this.node.host.heal();
    await this.node.host.must('systemctl', 'restart', AGENT_ON_HOST.unit);
  }

  /** The running checksum in the agent's latest heartbeat. */
  async reported(): Promise<string | undefined> {
    return this.#gateway.all('heartbeat').at(-1)?.components[0]?.runningChecksum;
  }

  stopAgent(): Promise<string> {
    return this.node.host.must('systemctl', 'stop', AGENT_ON_HOST.unit);
  }

  /** `hoodcloud-agent ARGUMENTS` in the host's shell. */
  hand(...args: string[]): Promise<CommandOutcome> {
    return this.node.host.exec('node', AGENT_ON_HOST.program, ...args);
  }

  /** What a command with `--json` printed. */
  async jsonOf<T>(...args: string[]): Promise<T> {
    const { stdout, stderr } = await this.hand(...args, '--json');
    try {
      return JSON.parse(stdout) as T;
    } catch (cause) {
      throw new Error(`${args.join(' ')} printed no JSON: ${stderr}${stdout}`, { cause });
    }
  }

  dispose(): void {
    this.#gateway.server.forceShutdown();
  }

  async #does(operation: Operation, attemptId: string, from: Version, to: Version): Promise<CommandResult> {
    const commandId = `${attemptId}-${Operation[operation]}`;
    this.#gateway.command({
      commandId,
      type: CommandType.UPGRADE,
      expiresInMs: 120_000,
      upgrade: {
        ...{ attemptId, operation, binaryName: 'app', sourceVersion: from, targetVersion: to },
        artifact: this.node.releases[to],
        configFiles: [{ path: CONFIG, content: Buffer.from(configOf(to)) }],
        budgets: { stableMs: 300 },
      },
    });
    return vi.waitFor(() => {
      const result = this.#gateway.all('commandResult').find((one) => one.commandId === commandId);
      if (result === undefined) throw new Error(`no result of ${commandId}`);
      return result;
    }, PATIENT);
  }
}
