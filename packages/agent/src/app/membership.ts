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
import { backupRoot } from '../runtime/backup/backup-root.ts';
import { abandonOwnAttempts } from '../self-upgrade/abandon-own-attempts.ts';
import { agentComponent, ownComponent } from '../self-upgrade/own-component.ts';
import { type AgentCredential, forgetCredential, loadCredential, storeCredential } from '../state/agent-credential.ts';
import { openOperations } from '../upgrade/record/attempt-record.ts';
import { AttemptStore } from '../upgrade/record/attempt-store.ts';
import { mayPrepare } from './observe-mode.ts';

/**
 * Joins the control plane. The host is prepared first, since the token can be used only once.
 * @param node may be omitted if only one of the host's nodes has yet to join
 * @throws AgentError `already_joined` | `join_refused` | `gateway_unreachable`
 */
export async function joinHost(
  host: AgentConfig,
  token: string,
  say: (line: string) => void,
  node?: string,
): Promise<void> {
  const config = await nodeToJoin(selectNodes(host, node));
  const isShared = nodesOf(host).length > 1;
  const [who, flag] = isShared ? [`node ${nodeName(config)}`, ` --node ${nodeName(config)}`] : ['this host', ''];
  const known = await loadCredential(config.state_dir);
  if (known !== null) {
    throw new AgentError(
      'already_joined',
      `${who} has joined as ${known.nodeName || known.nodeId}: run \`hoodcloud-agent leave${flag}\` before joining again`,
    );
  }
  const shared = sharedByAdapters();
  for (const component of config.components) {
    if (mayPrepare(config, component)) await adapterFor(config, component, shared).prepare();
  }
  const { nodeId, nodeName: name, credential } = await joinGateway(config.control_plane, token);
  await becomeMember(config, { nodeId, nodeName: name, credential }, say);
  // A running agent has read its configuration already, and may not know this node.
  if (isShared) say(`${who} joined as ${name} (${nodeId}); now restart the agent: systemctl restart hoodcloud-agent`);
  else say(`joined as ${name} (${nodeId}); now start the agent: systemctl start hoodcloud-agent`);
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
  await storeCredential(state_dir, { nodeId, nodeName, credential });
}

async function nodeToJoin(nodes: readonly AgentConfig[]): Promise<AgentConfig> {
  const credentials = await Promise.all(nodes.map(({ state_dir }) => loadCredential(state_dir)));
  const open = nodes.length === 1 ? nodes : nodes.filter((_, index) => credentials[index] === null);
  if (open.length > 1) throw chooseNode('several nodes of this host have not joined', open);
  if (open[0] !== undefined) return open[0];
  throw new AgentError('already_joined', 'every node of this host has joined: add the new one to `nodes` first');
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

async function refuseWhileOpen(stateDir: string): Promise<void> {
  const store = await AttemptStore.open(stateDir, () => undefined);
  const open = (await store.list()).find((record) => openOperations(record).length > 0);
  if (open === undefined) return;
  throw new AgentError(
    'upgrade_open',
    `attempt ${open.attemptId} of ${open.binaryName} is in progress: let \`hoodcloud-agent run\` finish it before you leave`,
  );
}
