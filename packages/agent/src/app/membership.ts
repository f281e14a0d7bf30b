import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { isSea } from 'node:sea';
import { adapterFor, sharedByAdapters } from '../components/component-adapters.ts';
import type { AgentConfig } from '../config/agent-config.ts';
import { chooseNode, nodeName, nodesOf, selectNodes } from '../config/host-nodes.ts';
import { join as joinGateway } from '../connection/gateway-channel.ts';
import { AgentError } from '../errors/agent-error.ts';
import { replaceFile } from '../host/atomic-file.ts';
import { DiskReserve } from '../host/disk-reserve.ts';
import { readTextIfThere } from '../host/read-if-there.ts';
import { backupRoot } from '../runtime/backup/backup-manifest.ts';
import { abandonOwnAttempts } from '../self-upgrade/handover.ts';
import { agentComponent, ownComponent } from '../self-upgrade/own-component.ts';
import { type AgentCredential, forgetCredential, loadCredential, storeCredential } from '../state/agent-credential.ts';
import { NodeMove } from '../state/node-move.ts';
import { AttemptStore, attemptInProgress } from '../upgrade/record/attempt-store.ts';
import { mayPrepare } from './observe-mode.ts';

/**
 * Joins the control plane, or replaces the credential of a node that has joined. The host is prepared first, since the
 * token can be used only once.
 * @param node may be omitted if only one of the host's nodes has yet to join
 * @throws AgentError `already_joined` | `join_refused` | `gateway_unreachable`
 */
export async function joinHost(
  host: AgentConfig,
  token: string,
  say: (line: string) => void,
  node?: string,
): Promise<void> {
  const nodes = selectNodes(host, node);
  const ids = await Promise.all(nodes.map(async ({ state_dir }) => (await loadCredential(state_dir))?.nodeId));
  const open = nodes.filter((_, index) => ids[index] === undefined);
  if (open.length > 1) throw chooseNode('several nodes of this host have not joined', open);
  const [config] = open;
  if (config !== undefined) await prepareNode(config);
  const joined = await joinGateway(host.control_plane, token, config ? [] : ids.flatMap((id) => id ?? []));
  const { nodeId, nodeName: name, credential } = joined;
  const member = nodes[ids.indexOf(nodeId)];
  if (member !== undefined) {
    // It is the same node, so an open upgrade goes on.
    await storeCredential(member.state_dir, { nodeId, nodeName: name, credential });
    return say(`replaced the credential of ${name}; a running agent reconnects within a minute`);
  }
  if (config === undefined) {
    // A gateway of an earlier release does not check whose token it is.
    throw new AgentError('already_joined', `the token was for ${name}, which is not on this host and needs a new one`);
  }
  await becomeMember(config, joined, say);
  const who = nodesOf(host).length > 1 ? `node ${nodeName(config)} ` : '';
  // `start` would do nothing to an agent that still runs as the node that left.
  say(`${who}joined as ${name} (${nodeId}); now restart the agent: systemctl restart hoodcloud-agent`);
}

async function prepareNode(config: AgentConfig): Promise<void> {
  const shared = sharedByAdapters();
  for (const component of config.components) {
    if (mayPrepare(config, component)) await adapterFor(config, component, shared).prepare();
  }
}

/** Stores a node's new identity. What it left unfinished under an earlier one is not resumed. */
export async function becomeMember(
  { state_dir }: AgentConfig,
  { nodeId, nodeName, credential }: AgentCredential,
  say: (line: string) => void,
): Promise<void> {
  const left = await (await AttemptStore.open(state_dir, () => undefined)).setOpenAside();
  for (const id of left)
    say(`attempt ${id} was open when this host left and will not be resumed: check what it left behind`);
  await new NodeMove(state_dir).callOff();
  await storeCredential(state_dir, { nodeId, nodeName, credential });
}

export interface LeaveOptions {
  /** Leave even while an attempt is open. A node that it holds down stays down until an operator starts it. */
  readonly force: boolean;
  /** Keeps the credential, so that a reinstalled agent is the same node. */
  readonly keepCredential: boolean;
  /** Only this node leaves. Default: all nodes of the host. */
  readonly node?: string | undefined;
}

/**
 * Leaves the control plane. Nodes keep running, holds are removed, and the backup directories are listed in
 * `{state_dir}/backup-folders` for the uninstaller. Idempotent.
 * @throws AgentError `upgrade_open` while an attempt is unfinished, because a held node would stay half upgraded
 */
export async function leaveHost(
  host: AgentConfig,
  { force, keepCredential, node }: LeaveOptions,
  say: (line: string) => void,
): Promise<void> {
  const nodes = selectNodes(host, node);
  for (const config of nodes) {
    if (existsSync(config.state_dir)) await (force ? abandonOwn(config) : refuseWhileOpen(config.state_dir));
  }
  const shared = sharedByAdapters();
  for (const config of nodes) {
    // An upgrade of the agent leaves a start lock on its unit, whether or not agent.yaml lists it.
    const unlisted = isSea() && node === undefined && !ownComponent(config) ? [agentComponent(config)] : [];
    for (const component of [...config.components, ...unlisted]) {
      const reserve = new DiskReserve(config.state_dir, component.binary_name);
      const leaving = adapterFor(config, component, shared)
        .leave()
        .then(() => reserve.release());
      await (force ? leaving.catch((error: Error) => say(`${component.binary_name}: ${error.message}`)) : leaving);
    }
  }
  if (existsSync(host.state_dir)) await listBackupFolders(host.state_dir, nodes);
  if (!keepCredential) for (const { state_dir } of nodes) await forgetCredential(state_dir);
  say(`left: ${keepCredential ? '' : 'the credential and '}the holds were removed; the nodes keep running`);
}

/** Adds to the list, because a node that left earlier may no longer be in the configuration. */
async function listBackupFolders(stateDir: string, nodes: readonly AgentConfig[]): Promise<void> {
  const path = join(stateDir, 'backup-folders');
  const listed = ((await readTextIfThere(path)) ?? '').split('\n').filter((line) => line !== '');
  const folders = nodes.flatMap(({ components }) =>
    components.map(({ data_dir, backup_dir }) => backupRoot(backup_dir ?? data_dir)),
  );
  await replaceFile(path, [...new Set([...listed, ...folders])].map((folder) => `${folder}\n`).join(''));
}

/** A reinstalled agent resumes open attempts on nodes, but must not resume an upgrade of the agent itself. */
async function abandonOwn(config: AgentConfig): Promise<void> {
  const own = agentComponent(config);
  await abandonOwnAttempts(await AttemptStore.open(config.state_dir, () => undefined), own.binary_name);
}

export async function refuseWhileOpen(stateDir: string): Promise<void> {
  const open = await attemptInProgress(stateDir);
  if (open === undefined) return;
  throw new AgentError(
    'upgrade_open',
    `attempt ${open.attemptId} of ${open.binaryName} is in progress: let \`hoodcloud-agent run\` finish it before you leave`,
  );
}
