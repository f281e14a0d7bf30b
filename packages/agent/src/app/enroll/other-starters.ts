import type { ComponentConfig } from '../../config/agent-config.ts';
import type { HostFacts } from '../../discovery/facts/host-facts.ts';
import { findParts } from '../../discovery/rules/find-parts.ts';
import { Interview } from '../../discovery/rules/interview.ts';
import { serviceNames } from '../../host-changes/host-change.ts';
import { unitsThatDrive } from '../../local-cli/doctor/check-rivals.ts';
import { type ContainerView, DockerApi } from '../../runtime/docker/api/docker-api.ts';
import { Instances } from '../../runtime/docker/service/instances.ts';
import { composeServiceOf, filesDefining } from '../../runtime/docker/sources/compose/compose-project.ts';

/* What could start a node on this host although the agent has stopped it. */

/** A container as it was before its operator removed it. */
export interface SeenContainer {
  readonly view: ContainerView;
  /** The Compose files that defined it. Empty if it is not known what creates it. */
  readonly files: readonly string[];
}

/** By `binary_name`. */
export type SeenContainers = Readonly<Record<string, SeenContainer>>;

/** Adds the containers that exist now to those that an earlier run has seen. */
export async function seeContainers(
  components: readonly ComponentConfig[],
  earlier: SeenContainers,
): Promise<SeenContainers> {
  const seen = { ...earlier };
  for (const { binary_name, runtime } of components) {
    const view = runtime.type === 'docker' ? await new DockerApi(runtime.socket).container(runtime.container) : null;
    if (view === null) continue;
    const files = [...new Set([...(earlier[binary_name]?.files ?? []), ...(await filesDefining(view))])];
    seen[binary_name] = { view: { ...view, State: { ...view.State, Pid: 0 } }, files };
  }
  return seen;
}

/**
 * Docker cannot forbid a start, so a container and whatever creates it have to go.
 * @param isDefinitionDeleted the operator's word for what cannot be checked
 * @returns what the operator still has to do
 */
export async function stepsForContainer(
  { runtime, data_dir }: ComponentConfig,
  seen: SeenContainer | undefined,
  isDefinitionDeleted: boolean,
): Promise<string[]> {
  if (runtime.type !== 'docker') return [];
  const { container } = runtime;
  const engine = new DockerApi(runtime.socket);
  const names = [
    ...((await engine.container(container)) === null ? [] : [container]),
    ...(await new Instances(container, engine, data_dir).duplicates(seen?.view ?? null, 'also_stopped')),
  ];
  const steps = (await unitsThatDrive(container)).map(
    (unit) => `Disable and delete ${unit}, which creates ${container}.`,
  );
  if (names.length > 0) steps.push(`Save any keys that are not in a mount, and run: docker rm ${names.join(' ')}`);
  if (seen !== undefined && seen.files.length > 0) {
    const files = await filesDefining(seen.view, seen.files);
    if (files.length > 0)
      steps.push(`Delete the service "${composeServiceOf(seen.view)}" from ${files.join(' and ')}.`);
  } else if (!isDefinitionDeleted) {
    steps.push(
      `Delete whatever creates ${container}, such as a Compose service, a script or a playbook. The agent cannot check this, so confirm it with --definition-deleted.`,
    );
  }
  return steps;
}

/** Stopped services of a known client on the node's data, such as the unit from before a switch to Cosmovisor. */
export async function stoppedTwins(components: readonly ComponentConfig[], facts: HostFacts): Promise<string[]> {
  const configured = components.flatMap(serviceNames);
  const services = facts.services.filter(({ name, processes }) => processes.length === 0 && !configured.includes(name));
  const values = Object.fromEntries(services.map(({ name }) => [`${name}:include`, 'yes']));
  const parts = await findParts({ ...facts, services }, new Interview({ values }, services));
  const resolved = async (path: string): Promise<string> => (await facts.file(path))?.realPath ?? path;
  const dataDirs = await Promise.all(components.map(({ data_dir }) => resolved(data_dir)));
  const twins: string[] = [];
  for (const { service, dataDir } of parts) {
    if (dataDir !== null && dataDirs.includes(await resolved(dataDir))) twins.push(service.name);
  }
  return twins;
}
