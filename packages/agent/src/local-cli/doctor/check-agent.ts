import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { AgentError } from '../../errors/agent-error.ts';
import { call } from '../../runtime/systemd/systemctl.ts';
import { ownComponent } from '../../self-upgrade/own-component.ts';
import { loadCredential } from '../../state/agent-credential.ts';
import { isAgentRunning } from '../../state/agent-lock.ts';
import { type Check, type Finding, ok, trouble, warning } from './finding.ts';

/** Checks that the host has joined, that its credential is private, and that the agent is running. */
export const checkMembership: Check = async ({ config }) => [
  await credential(config.state_dir),
  (await isAgentRunning(config.state_dir))
    ? ok('agent', 'the agent is running')
    : trouble('agent', 'the agent is not running', 'start it: systemctl start hoodcloud-agent'),
  process.getuid?.() === 0
    ? ok('user', 'running as root')
    : warning('user', 'not running as root, so some checks are incomplete', 'run doctor as root'),
];

/** The samples of 0.1.0 and 0.2.0 listed the agent, so an operator may never have chosen that. */
export const checkOwnComponent: Check = async ({ config }) => {
  if (ownComponent(config)?.signed_by !== null) return [];
  const found = 'agent.yaml lists the agent itself, so an API key can choose the binary that runs as root';
  return [
    warning(
      'agent upgrades',
      found,
      'delete that component, which `hoodctl agent upgrade` does not need, or set signed_by for it',
    ),
  ];
};

async function credential(stateDir: string): Promise<Finding> {
  try {
    const known = await loadCredential(stateDir);
    if (known === null) {
      const todo = 'create a token with `hoodctl node join-token NODE` and run `hoodcloud-agent join --token TOKEN`';
      return trouble('credential', 'this host has not joined', todo);
    }
    const path = join(stateDir, 'credential.json');
    const mode = (await stat(path)).mode & 0o777;
    if ((mode & 0o077) !== 0) {
      return trouble(
        'credential',
        `${path} has mode ${mode.toString(8)}: other users can read it`,
        `chmod 600 ${path}`,
      );
    }
    return ok('credential', `joined as ${known.nodeName} (${known.nodeId})`);
  } catch (error) {
    if (!(error instanceof AgentError)) throw error;
    return trouble('credential', error.message, 'remove it and join again with a new token');
  }
}

const ASK_MS = 10_000;

/** Checks that the clock is synchronized. Certificates and deadlines depend on it, but liveness does not. */
export const checkClock: Check = async () => {
  const synchronized = await isSynchronized();
  if (synchronized === true) return [ok('clock', 'the clock is synchronized by NTP')];
  const found = synchronized === null ? 'the NTP status is unknown' : 'the clock is not synchronized by NTP';
  const todo = 'run chrony or systemd-timesyncd; `hoodctl node show` reports the clock offset';
  return [warning('clock', `${found}; the host's time is ${new Date().toISOString()}`, todo)];
};

/** Null if the host cannot report its NTP status. */
async function isSynchronized(): Promise<boolean | null> {
  try {
    const args = ['show', '--property=NTPSynchronized', '--value'];
    const { code, stdout } = await call('timedatectl', args, AbortSignal.timeout(ASK_MS));
    return code === 0 ? stdout.trim() === 'yes' : null;
  } catch {
    return null; // no systemd on this host
  }
}
