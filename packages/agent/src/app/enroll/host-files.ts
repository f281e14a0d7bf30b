import { existsSync } from 'node:fs';
import { mkdir, readFile, realpath } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import * as z from 'zod/mini';
import { type AgentConfig, parseAgentConfig } from '../../config/agent-config.ts';
import { readYaml } from '../../config/read-yaml.ts';
import { type NodeReport, reportNode } from '../../connection/gateway-channel.ts';
import { AgentError } from '../../errors/agent-error.ts';
import { ownIds, removeDurably, replaceFile } from '../../host/atomic-file.ts';
import type { ConfigDraft } from '../../host-changes/config-draft.ts';
import { isOwnComponent } from '../../self-upgrade/own-component.ts';
import { loadCredential } from '../../state/agent-credential.ts';
import { attemptInProgress } from '../../upgrade/record/attempt-store.ts';
import { StagedCommands } from '../../upgrade/staging/staged-commands.ts';
import type { AgentService } from './agent-service.ts';

/** The address in the example that the installers put in place. */
const EXAMPLE_ADDRESS = 'gateway.example.org:9090';
const untouchedExample = z.object({
  control_plane: z.object({ address: z.literal(EXAMPLE_ADDRESS) }),
  components: z.null(),
  nodes: z.optional(z.null()),
});

/** Where the pinned CA is kept. */
export function authorityFile(configFile: string): string {
  return join(dirname(configFile), 'gateway-ca.pem');
}

/**
 * The operator's configuration; null if there is none, or only the installer's example.
 * @throws AgentError `invalid_config`
 */
export async function existingConfig(file: string): Promise<AgentConfig | null> {
  if (!existsSync(file)) return null;
  const content = await readFile(file);
  if (untouchedExample.safeParse(readYaml(file, content, z.unknown())).success) return null;
  const config = parseAgentConfig(file, content);
  const { control_plane, components, nodes = [] } = config;
  // The examples of 0.1.0 and 0.2.0 listed the agent itself.
  const isExample = control_plane.address === EXAMPLE_ADDRESS && nodes.length === 0 && components.every(isOwnComponent);
  return isExample ? null : config;
}

/**
 * A host that allows changes must not pass for a read-only one.
 * @throws AgentError `invalid_config`
 */
export function requireAgreement({ observe }: AgentConfig, wanted: { config: string; observe: boolean }): void {
  if (!wanted.observe || observe === true) return;
  throw new AgentError(
    'invalid_config',
    `${wanted.config} allows changes, but --observe was given: add "observe: true" to the file, and restart the agent if it runs`,
  );
}

/** Writes a file durably, with its directory. */
export async function writeHostFile(path: string, content: string, mode: number): Promise<void> {
  await mkdir(dirname(path), { recursive: true, mode: 0o755 });
  await replaceFile(path, content, { mode, ...ownIds() });
}

/* The steps that every change of a joined host shares. */

/** @throws AgentError `upgrade_open` while the node is being upgraded or, with `unstaged`, has a staged release */
export async function requireIdle({ state_dir }: AgentConfig, unstaged: boolean): Promise<void> {
  const open = await attemptInProgress(state_dir);
  const staged = unstaged ? await (await StagedCommands.open(state_dir)).list() : [];
  const work = open ?? staged.find(({ expiresAtMs }) => expiresAtMs === undefined);
  if (work === undefined) return;
  throw new AgentError(
    'upgrade_open',
    `nothing was changed, because an upgrade of ${work.binaryName} is ${open ? 'in progress' : 'staged'}: wait for its rollout or cancel it, then run the command again`,
  );
}

/** Tells the control plane about a node, if it has joined. @throws AgentError `join_refused` | `gateway_unreachable` */
export async function report(node: AgentConfig, change: NodeReport, say: (line: string) => void): Promise<void> {
  const known = await loadCredential(node.state_dir);
  if (known === null) return;
  for (const note of (await reportNode(node.control_plane, known.credential, change)).notes) say(note);
}

/** Replaces agent.yaml, keeps the previous file, and restarts the agent. With no node left, it stops the agent. */
export async function saveDraft(
  file: string,
  draft: ConfigDraft,
  { service, say }: { readonly service: AgentService; readonly say: (line: string) => void },
): Promise<void> {
  const backup = `${file}.bak`;
  await writeHostFile(backup, await readFile(file, 'utf8'), 0o600);
  if (draft.isEmpty) {
    await service.stop();
    await removeDurably(file);
    return say(`This host has no node left, so the agent was stopped. Its configuration is now ${backup}.`);
  }
  await writeHostFile(await realpath(file), draft.text, 0o600);
  say(`Updated ${file}. The previous file is ${backup}.`);
  await service.restart();
}
