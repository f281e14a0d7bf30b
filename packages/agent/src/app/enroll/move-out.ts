import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { NodeDeparture } from '@hoodcloud/contracts/wire/agent-v1';
import { type AgentConfig, type ComponentConfig, loadAgentConfig } from '../../config/agent-config.ts';
import { nodeName, nodesOf, selectNode } from '../../config/host-nodes.ts';
import { AgentError } from '../../errors/agent-error.ts';
import { DiskReserve } from '../../host/disk-reserve.ts';
import { compareHost } from '../../host-changes/compare-host.ts';
import { ConfigDraft } from '../../host-changes/config-draft.ts';
import { type HostReading, serviceNames } from '../../host-changes/host-change.ts';
import { readHost } from '../../host-changes/read-host.ts';
import { lockUnit } from '../../runtime/systemd/lock-unit.ts';
import { Systemctl } from '../../runtime/systemd/systemctl.ts';
import { isOwnComponent } from '../../self-upgrade/own-component.ts';
import { forgetCredential } from '../../state/agent-credential.ts';
import { NodeMove } from '../../state/node-move.ts';
import { serviceNamed, stopComponent } from '../node-commands.ts';
import { report, requireIdle, saveDraft } from './host-files.ts';
import { type SeenContainers, seeContainers, stepsForContainer, stoppedTwins } from './other-starters.ts';
import type { RefreshParts } from './refresh-host.ts';

/** Long enough for the agent's bookkeeping, such as recording an acknowledgement. */
const BUSY_MS = 3_000;
const POLL_MS = 100;

/**
 * Stops a node for good on this host, and only then tells the control plane that another host may take it over. Its
 * keys and data stay where they are. It can be repeated after any failure.
 * @param isDefinitionDeleted the operator states that nothing is left that creates the node's containers
 * @throws AgentError `upgrade_open`, `fence_violated`, `not_agreed`, `stop_overrun`, `gateway_unreachable`
 */
export async function moveOut(
  file: string,
  name: string | undefined,
  parts: Pick<RefreshParts, 'service' | 'say'>,
  isDefinitionDeleted: boolean,
): Promise<void> {
  const config = await loadAgentConfig(file);
  const node = selectNode(config, name);
  await requireIdle(node, true);
  const draft = new ConfigDraft(file, await readFile(file, 'utf8'));
  draft.removeNode(nodeName(node));
  const components = node.components.filter((one) => !isOwnComponent(one));
  const host = await readHost(components, 'all');
  await requireNoOtherSigner(config, node, host);
  const move = new NodeMove(node.state_dir);
  const seen = await seeContainers(components, (await move.memory<SeenContainers>()) ?? {});
  await shutAgentOut(node, move, seen);
  // A validator client comes last in the file, and stops first.
  const present = components.toReversed().filter((one) => {
    const names = serviceNames(one);
    return names.length === 0 || names.some((service) => !host.missing.has(service));
  });
  for (const component of present) await stopForGood(node, component, parts.say);
  await requireNothingStartsIt(components, seen, isDefinitionDeleted);
  await requireDataUnused(components);
  await report(node, { departure: NodeDeparture.MOVED_OUT }, parts.say);
  await forgetCredential(node.state_dir);
  for (const component of components) {
    await new DiskReserve(node.state_dir, component.binary_name).release();
    // The lock of a unit has taken the place of its hold, and a container is gone.
    if (component.runtime.type !== 'process') await serviceNamed(node, component.binary_name).parts.runtime.leave();
  }
  await saveDraft(file, draft, parts);
}

async function requireNoOtherSigner(config: AgentConfig, node: AgentConfig, host: HostReading): Promise<void> {
  const { added } = await compareHost(nodesOf(config), host);
  const signer = added.find((one) => one.node === nodeName(node) && one.isValidator);
  if (signer === undefined) return;
  throw new AgentError(
    'fence_violated',
    `nothing was changed, because ${signer.service} signs for this node but is not in agent.yaml: stop and disable it, then run this command again`,
  );
}

/** From here on, no upgrade, swap, rollback or undo touches the node. @throws AgentError `upgrade_open` */
async function shutAgentOut(node: AgentConfig, move: NodeMove, seen: SeenContainers): Promise<void> {
  const isRepeated = move.hasBegun;
  await move.mark(seen);
  try {
    const deadline = performance.now() + BUSY_MS;
    for (const { binary_name } of node.components) {
      while (await move.isWorkedOn(binary_name)) {
        if (performance.now() > deadline) {
          const why = `nothing was changed, because the agent is working on ${binary_name}`;
          throw new AgentError('upgrade_open', `${why}: wait for its rollout or cancel it, then run the command again`);
        }
        await sleep(POLL_MS);
      }
    }
    await requireIdle(node, true);
  } catch (error) {
    if (!isRepeated) await move.callOff();
    throw error;
  }
}

async function stopForGood(node: AgentConfig, component: ComponentConfig, say: RefreshParts['say']): Promise<void> {
  const { runtime, binary_name } = component;
  const service = serviceNamed(node, binary_name);
  const adapter = service.parts.runtime;
  if (runtime.type !== 'process') await adapter.prepare();
  await stopComponent(node, service, { holds: true, endsSupervisor: true }, say);
  if (runtime.type !== 'systemd') return say(`Stopped ${adapter.serviceName()}.`);
  const systemctl = new Systemctl().forUser(runtime.user);
  for (const { unit } of [runtime, ...(runtime.additional_units ?? [])]) {
    say(`Stopped and disabled ${unit}. It cannot start while ${await lockUnit(systemctl, unit)} exists.`);
  }
}

/** @throws AgentError `not_agreed`, with the steps that remain */
async function requireNothingStartsIt(
  components: readonly ComponentConfig[],
  seen: SeenContainers,
  isDefinitionDeleted: boolean,
): Promise<void> {
  const steps: string[] = [];
  for (const one of components)
    steps.push(...(await stepsForContainer(one, seen[one.binary_name], isDefinitionDeleted)));
  for (const twin of await stoppedTwins(components, (await readHost(components, 'all')).facts)) {
    steps.push(`Delete or mask ${twin}, which would run on the same data.`);
  }
  if (steps.length === 0) return;
  const numbered = steps.map((step, index) => `(${index + 1}) ${step}`).join(' ');
  throw new AgentError(
    'not_agreed',
    `the node is stopped, but it has NOT moved out, because it can still be started on this host. Do not start it elsewhere yet. Do the following, and run this command again: ${numbered}`,
  );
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
