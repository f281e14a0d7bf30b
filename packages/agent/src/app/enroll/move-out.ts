import { readFile } from 'node:fs/promises';
import { NodeDeparture } from '@hoodcloud/contracts/wire/agent-v1';
import { adapterFor, sharedByAdapters } from '../../components/component-adapters.ts';
import { type AgentConfig, type ComponentConfig, loadAgentConfig } from '../../config/agent-config.ts';
import { nodeName, nodesOf, selectNode } from '../../config/host-nodes.ts';
import { AgentError } from '../../errors/agent-error.ts';
import { DiskReserve } from '../../host/disk-reserve.ts';
import { compareHost } from '../../host-changes/compare-host.ts';
import { ConfigDraft } from '../../host-changes/config-draft.ts';
import { serviceNames } from '../../host-changes/host-change.ts';
import { readHost } from '../../host-changes/read-host.ts';
import { Hold } from '../../runtime/systemd/hold.ts';
import { Systemctl } from '../../runtime/systemd/systemctl.ts';
import { isOwnComponent } from '../../self-upgrade/own-component.ts';
import { forgetCredential } from '../../state/agent-credential.ts';
import { nodeStop } from '../node-commands.ts';
import { report, requireIdle, saveDraft } from './host-files.ts';
import type { RefreshParts } from './refresh-host.ts';

const TIMEOUT_MS = 60_000;

/**
 * Stops a node for good on this host, and only then tells the control plane that another host may take it over. Its
 * keys and data stay where they are. It can be repeated after any failure.
 * @throws AgentError `upgrade_open`, `fence_violated`, `stop_overrun`, `gateway_unreachable`
 */
export async function moveOut(
  file: string,
  name: string | undefined,
  parts: Pick<RefreshParts, 'service' | 'say'>,
): Promise<void> {
  const config = await loadAgentConfig(file);
  const node = selectNode(config, name);
  await requireIdle(node, true);
  const draft = new ConfigDraft(file, await readFile(file, 'utf8'));
  draft.removeNode(nodeName(node));
  const components = node.components.filter((one) => !isOwnComponent(one));
  const host = await readHost(components, 'all');
  const { added } = await compareHost(nodesOf(config), host);
  const signer = added.find((one) => one.node === nodeName(node) && one.isValidator);
  if (signer !== undefined) {
    throw new AgentError(
      'fence_violated',
      `nothing was changed, because ${signer.service} signs for this node but is not in agent.yaml: stop and disable it, then run this command again`,
    );
  }
  // A validator client comes last in the file, and stops first.
  for (const component of components.toReversed()) {
    const names = serviceNames(component);
    if (names.length === 0 || names.some((one) => !host.missing.has(one)))
      await stopForGood(node, component, parts.say);
  }
  await requireDataUnused(components);
  await report(node, { departure: NodeDeparture.MOVED_OUT }, parts.say);
  await forgetCredential(node.state_dir);
  for (const { binary_name } of components) await new DiskReserve(node.state_dir, binary_name).release();
  await saveDraft(file, draft, parts);
}

async function stopForGood(node: AgentConfig, component: ComponentConfig, say: RefreshParts['say']): Promise<void> {
  const { runtime, binary_name } = component;
  const adapter = adapterFor({ ...node, components: [component] }, component, sharedByAdapters());
  if (runtime.type !== 'process') await adapter.prepare();
  await adapter.hold();
  await nodeStop(node, binary_name, true, say);
  if (runtime.type === 'process') return say(`Stopped ${binary_name}.`);
  if (runtime.type === 'docker') {
    return say(
      `Stopped ${runtime.container}, and turned its restart policy off. Delete the container and its Compose service, because \`docker start\` or \`docker compose up\` would still start it.`,
    );
  }
  const systemctl = runtime.user === null ? new Systemctl() : new Systemctl().forUser(runtime.user);
  for (const { unit } of [runtime, ...(runtime.additional_units ?? [])]) {
    // The hold is deleted when the agent is purged, and the next boot must not start the unit then.
    const { code, stderr } = await systemctl.call(
      'systemctl',
      ['disable', '--', unit],
      AbortSignal.timeout(TIMEOUT_MS),
    );
    if (code !== 0) throw new AgentError('systemd_unreachable', `${unit} could not be disabled: ${stderr.trim()}`);
    say(`Stopped and disabled ${unit}. It cannot start while ${new Hold(unit, systemctl.scope).path} exists.`);
  }
}

/** agent.yaml may be out of date, so stopping the services that it names does not prove that the node has stopped. */
async function requireDataUnused(components: readonly ComponentConfig[]): Promise<void> {
  const { facts } = await readHost(components, 'all');
  for (const { data_dir, install_path } of components) {
    const data = (await facts.file(data_dir))?.realPath ?? data_dir;
    const binary = install_path && (await facts.file(install_path))?.realPath;
    const user = facts.services.find(({ processes, container }) =>
      processes.some(({ exe, openFiles }) =>
        container
          ? container.mounts.some(({ source }) => source.length > 1 && `${data}/`.startsWith(`${source}/`))
          : exe === binary || openFiles.some((path) => path.startsWith(`${data}/`)),
      ),
    );
    if (user === undefined) continue;
    throw new AgentError(
      'fence_violated',
      `${user.name} still uses the node's binary or ${data_dir}, so the node may still run here: stop and disable it, then run this command again`,
    );
  }
}
