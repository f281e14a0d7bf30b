import { rm } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { adapterFor, sharedByAdapters } from '../../components/component-adapters.ts';
import type { AgentConfig } from '../../config/agent-config.ts';
import { nodesOf } from '../../config/host-nodes.ts';
import { AGENT_VERSION } from '../../connection/agent-version.ts';
import { AgentError } from '../../errors/agent-error.ts';
import { renameDurably } from '../../host/atomic-file.ts';
import { copyDurably } from '../../runtime/backup/file-backup.ts';
import { hadSession } from '../../self-upgrade/handover.ts';
import { AGENT_PATH, agentComponent } from '../../self-upgrade/own-component.ts';
import { attemptInProgress } from '../../upgrade/record/attempt-store.ts';
import { StagedCommands } from '../../upgrade/staging/staged-commands.ts';
import { activationOf } from '../../upgrade/staging/staging.ts';
import { systemdAgentService } from './agent-service.ts';

const CONNECT_MS = 90_000;
const POLL_MS = 500;
const PREVIOUS = `${AGENT_PATH}.previous`;
const NEXT = `${AGENT_PATH}.new`;
const EXECUTABLE = { mode: 0o755, uid: 0, gid: 0 };

/**
 * Puts the running program in the place of an installed agent that takes no upgrade from the control plane. Unless it
 * connects, the previous agent is put back.
 * @returns what to tell the operator
 * @throws AgentError `upgrade_open`, `self_upgrade_unavailable`
 */
export async function replaceAgent(host: AgentConfig, evenIfArmed: boolean): Promise<string> {
  try {
    await copyDurably(AGENT_PATH, PREVIOUS, EXECUTABLE);
    await copyDurably('/proc/self/exe', NEXT, EXECUTABLE);
    await requireUndisturbed(host, evenIfArmed);
  } catch (error) {
    for (const path of [PREVIOUS, NEXT]) await rm(path, { force: true });
    throw error;
  }
  try {
    await switchTo(NEXT);
    await untilConnected(host);
  } catch (error) {
    await switchTo(PREVIOUS);
    throw error;
  }
  await rm(PREVIOUS);
  return `The agent is now ${AGENT_VERSION} and has connected. No node was restarted.`;
}

/** An agent that is away, or fails, at a fork's height leaves its node halted. @throws AgentError `upgrade_open` */
export async function requireUndisturbed(host: AgentConfig, evenIfArmed: boolean): Promise<void> {
  for (const { state_dir } of nodesOf(host)) {
    const open = await attemptInProgress(state_dir);
    if (open) throw new AgentError('upgrade_open', `${open.binaryName} is being upgraded: try again after that`);
    for (const staged of evenIfArmed ? [] : await (await StagedCommands.open(state_dir)).list()) {
      const activation = activationOf(staged);
      if (activation === null || (activation.expiresAtMs ?? Number.POSITIVE_INFINITY) <= Date.now()) continue;
      throw new AgentError(
        'upgrade_open',
        `nothing was changed, because ${staged.binaryName} is armed for height ${activation.height}: try again after the fork or, if that is still hours away, add --even-if-armed to the line`,
      );
    }
  }
}

async function switchTo(program: string): Promise<void> {
  await renameDurably(program, AGENT_PATH);
  await systemdAgentService(undefined).restart();
}

async function untilConnected(host: AgentConfig): Promise<void> {
  const service = adapterFor(host, agentComponent(host), sharedByAdapters());
  for (const deadline = performance.now() + CONNECT_MS; performance.now() < deadline; await sleep(POLL_MS)) {
    const { mainPid, mainPidStartedAt } = await service.status();
    for (const { state_dir } of nodesOf(host)) {
      if (mainPid !== null && (await hadSession(state_dir, mainPid, mainPidStartedAt ?? 0))) return;
    }
  }
  throw new AgentError(
    'self_upgrade_unavailable',
    `the new agent did not connect to ${host.control_plane.address}, so the previous one was put back: see \`journalctl -u hoodcloud-agent\``,
  );
}
