import { fileURLToPath } from 'node:url';
import type { DrivenUpgrade } from '@hoodcloud/agent/testing/upgrade/drive-upgrade';
import { bundledProgram } from '@hoodcloud/testkit/bundled-program';
import { AGENT_ON_HOST } from '@hoodcloud/testkit/host-lab/agent-on-host';
import type { LiveNode, Release } from './live-node.ts';

const DRIVER = fileURLToPath(new URL('../../../packages/agent/src/testing/upgrade/drive-upgrade.ts', import.meta.url));
const PROGRAM = '/opt/hoodcloud/upgrade.mjs';
/** How long the service must stay up for the upgrade to succeed. The port is open by then, so this adds no downtime. */
export const STABLE_MS = 500;

type Upgradable = Pick<LiveNode, 'host' | 'agentConfig' | 'artifactOf'>;

/** The agent's handler, executor and adapter on a live node's host, driven without a control plane. */
export class AgentOnNode {
  readonly #node: Upgradable;
  #attempts = 0;
  #latest: Release | undefined;

  private constructor(node: Upgradable) {
    this.#node = node;
  }

  /** @param driver the bundled driver of another release */
  static async install(node: Upgradable, driver?: Buffer): Promise<AgentOnNode> {
    await node.host.writeFile(PROGRAM, driver ?? (await bundledProgram(DRIVER)));
    await node.host.writeFile(AGENT_ON_HOST.config, JSON.stringify(node.agentConfig));
    await node.host.must('mkdir', '-p', AGENT_ON_HOST.stateDir);
    return new AgentOnNode(node);
  }

  /** @throws Error with the result when the upgrade was not completed */
  async upgrade(to: Release): Promise<void> {
    this.#attempts += 1;
    this.#latest = to;
    await this.#drive('UPGRADE', to);
  }

  /** Confirms the latest upgrade, which frees what only its rollback needed. */
  async confirm(): Promise<void> {
    if (this.#latest === undefined) throw new Error('nothing was upgraded that could be confirmed');
    await this.#drive('CONFIRM', this.#latest);
  }

  async #drive(operation: 'UPGRADE' | 'CONFIRM', to: Release): Promise<void> {
    const attemptId = `attempt-${this.#attempts}`;
    const order: DrivenUpgrade = {
      configFile: AGENT_ON_HOST.config,
      command: {
        commandId: `${attemptId}-${operation}`,
        type: 'COMMAND_TYPE_UPGRADE',
        expiresInMs: 600_000,
        upgrade: {
          attemptId,
          operation: `OPERATION_${operation}`,
          upgradeId: attemptId,
          binaryName: 'cometbft',
          targetVersion: to,
          artifact: this.#node.artifactOf(to),
          budgets: { stableMs: STABLE_MS, verifyMs: 300_000, backupMs: 300_000 },
        },
      },
    };
    const said = await this.#node.host.must('node', PROGRAM, JSON.stringify(order));
    if (JSON.parse(said).outcome !== 'OUTCOME_COMPLETED') throw new Error(said);
  }
}
