import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { adapterFor, sharedByAdapters } from '../components/component-adapters.ts';
import type { AgentConfig } from '../config/agent-config.ts';
import { join as joinGateway } from '../connection/gateway-channel.ts';
import { AgentError } from '../errors/agent-error.ts';
import { replaceFile } from '../host/atomic-file.ts';
import { backupRoot } from '../runtime/backup/backup-root.ts';
import { abandonOwnAttempts } from '../self-upgrade/abandon-own-attempts.ts';
import { ownComponent } from '../self-upgrade/own-component.ts';
import { forgetCredential, loadCredential, storeCredential } from '../state/agent-credential.ts';
import { openOperations } from '../upgrade/record/attempt-record.ts';
import { AttemptStore } from '../upgrade/record/attempt-store.ts';

/**
 * Joins the control plane. The host is prepared first, since the token can be used only once.
 * @throws AgentError `already_joined` | `join_refused` | `gateway_unreachable`
 */
export async function joinHost(config: AgentConfig, token: string, say: (line: string) => void): Promise<void> {
  const known = await loadCredential(config.state_dir);
  if (known !== null) {
    throw new AgentError(
      'already_joined',
      `this host has joined as ${known.nodeName || known.nodeId}: run \`hoodcloud-agent leave\` before joining again`,
    );
  }
  const shared = sharedByAdapters();
  for (const component of config.components) await adapterFor(config, component, shared).prepare();
  const { nodeId, nodeName, credential } = await joinGateway(config.control_plane, token);
  const left = await (await AttemptStore.open(config.state_dir, () => undefined)).setOpenAside();
  for (const id of left)
    say(`attempt ${id} was open when this host left and will not be resumed: check what it left behind`);
  await storeCredential(config.state_dir, { nodeId, nodeName, credential });
  say(`joined as ${nodeName} (${nodeId}); now start the agent: systemctl start hoodcloud-agent`);
}

export interface LeaveOptions {
  /** Leave even while an attempt is open. A node that it holds down stays down until an operator starts it. */
  readonly force: boolean;
  /** Keeps the credential, so that a reinstalled agent is the same node. */
  readonly keepCredential: boolean;
}

/**
 * Leaves the control plane. Nodes keep running, holds are removed, and the backup directories are listed in
 * `{state_dir}/backup-folders` for the uninstaller. Idempotent.
 * @throws AgentError `upgrade_open` while an attempt is unfinished, because a held node would stay half upgraded
 */
export async function leaveHost(
  config: AgentConfig,
  { force, keepCredential }: LeaveOptions,
  say: (line: string) => void,
): Promise<void> {
  if (existsSync(config.state_dir)) await (force ? abandonOwn(config) : refuseWhileOpen(config.state_dir));
  const shared = sharedByAdapters();
  for (const component of config.components) {
    const leaving = adapterFor(config, component, shared).leave();
    await (force ? leaving.catch((error: Error) => say(`${component.binary_name}: ${error.message}`)) : leaving);
  }
  if (existsSync(config.state_dir)) {
    const folders = config.components.map(({ data_dir }) => `${backupRoot(data_dir)}\n`);
    await replaceFile(join(config.state_dir, 'backup-folders'), folders.join(''));
  }
  if (!keepCredential) await forgetCredential(config.state_dir);
  say(`left: ${keepCredential ? '' : 'the credential and '}the holds were removed; the nodes keep running`);
}

/** A reinstalled agent resumes open attempts on nodes, but must not resume an upgrade of the agent itself. */
async function abandonOwn(config: AgentConfig): Promise<void> {
  const own = ownComponent(config);
  if (own === undefined) return;
  await abandonOwnAttempts(await AttemptStore.open(config.state_dir, () => undefined), own.binary_name);
}

async function refuseWhileOpen(stateDir: string): Promise<void> {
  const store = await AttemptStore.open(stateDir, () => undefined);
  const open = (await store.list()).find((record) => openOperations(record).length > 0);
  if (open === undefined) return;
  throw new AgentError(
    'upgrade_open',
    `attempt ${open.attemptId} of ${open.binaryName} is in progress: let \`hoodcloud-agent run\` finish it before you leave`,
  );
}
