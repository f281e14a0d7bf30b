import { AgentError } from '../../errors/agent-error.ts';
import { type CommandEnd, lastWords, runCommand } from '../../host/run-command.ts';
import { AGENT_UNIT, UPGRADE_UNIT } from '../../self-upgrade/own-component.ts';

const TIMEOUT_MS = 600_000;

/** The agent's own installation on this host. */
export interface AgentService {
  /** Does nothing if the agent is installed already. */
  install(): Promise<void>;
  /** @param sinceMs a time since the epoch; an agent that started before it does not count */
  isRunning(sinceMs?: number): Promise<boolean>;
  /** Stops and disables the agent. */
  stop(): Promise<void>;
  /** Enables the agent and starts it again. Nodes keep running. */
  restart(): Promise<void>;
}

/** @param installer the `install.sh` that came with this binary; undefined if the agent is installed */
export function systemdAgentService(installer: string | undefined): AgentService {
  return {
    install: async () => {
      if (installer !== undefined) await must('the agent could not be installed', 'sh', installer);
    },
    isRunning: async (sinceMs = 0) => {
      const { output } = await run(
        'systemctl',
        'show',
        '-p',
        'ActiveState,ExecMainStartTimestampMonotonic',
        AGENT_UNIT,
      );
      const ageMs = Number(process.hrtime.bigint()) / 1e6 - Number(/Monotonic=(\d+)/.exec(output)?.[1]) / 1e3;
      return /^ActiveState=active$/m.test(output) && Date.now() - ageMs >= sinceMs;
    },
    stop: () => must('the agent could not be stopped', 'systemctl', 'disable', '--quiet', '--now', AGENT_UNIT),
    restart: async () => {
      const failure = 'the host has joined, but the agent could not be started';
      // The installer has enabled them, unless it was interrupted.
      await must(failure, 'systemctl', 'enable', '--quiet', '--no-reload', AGENT_UNIT, UPGRADE_UNIT);
      await must(failure, 'systemctl', 'restart', AGENT_UNIT);
    },
  };
}

function run(program: string, ...args: string[]): Promise<CommandEnd> {
  return runCommand({ program, args, env: process.env, cwd: '/', timeoutMs: TIMEOUT_MS }, new AbortController().signal);
}

async function must(failure: string, program: string, ...args: string[]): Promise<void> {
  const { code, output } = await run(program, ...args);
  if (code !== 0) throw new AgentError('join_refused', `${failure}${lastWords(output)}`);
}
