import type { AgentConfig, ComponentConfig } from '../config/agent-config.ts';
import { nodeName } from '../config/host-nodes.ts';
import { followCommand } from '../discovery/commands/follow-command.ts';
import type { HostFacts, Service } from '../discovery/facts/host-facts.ts';
import { findParts } from '../discovery/rules/find-parts.ts';
import type { Answers } from '../discovery/rules/findings.ts';
import { groupParts } from '../discovery/rules/group-parts.ts';
import { Interview } from '../discovery/rules/interview.ts';
import type { Part } from '../discovery/rules/part.ts';
import { suspectIn } from '../discovery/rules/unknown-part.ts';
import { AGENT_UNIT, isOwnComponent } from '../self-upgrade/own-component.ts';
import { compareEndpoints } from './compare-endpoints.ts';
import { comparePaths } from './compare-paths.ts';
import {
  APPLY_IT,
  type ComponentChange,
  type Difference,
  type FieldEdit,
  type HostChanges,
  type HostReading,
  type NewService,
  REFRESH,
  serviceNames,
  serviceOf,
} from './host-change.ts';
import { type Configured, withMergedNodes } from './merged-nodes.ts';

const FIELDS_OF_FILES = ['releases_dir', 'keep_files', 'release_files', 'allow_packages'];

/**
 * Compares agent.yaml with the host. A field differs only if the host contradicts it, not if discovery would have
 * written it differently, which is how the operator's edits survive.
 * @param answers `only` and `skip` select among the services that are not configured
 */
export async function compareHost(
  nodes: readonly AgentConfig[],
  host: HostReading,
  answers: Answers = {},
): Promise<HostChanges> {
  const { facts } = host;
  const configured = nodes.flatMap((node) =>
    node.components.filter((one) => !isOwnComponent(one)).map((component) => ({ node: nodeName(node), component })),
  );
  const owners = new Map(configured.flatMap((one) => serviceNames(one.component).map((name) => [name, one] as const)));
  const interview = new Interview(answers, facts.services);
  const parts = await partsOf(facts, await likelyNodes(host, configured, interview), answers.values);
  const own = facts.services.filter(({ name }) => owners.has(name));
  const atNextStart = await partsOf({ ...facts, services: own.map((one) => ({ ...one, processes: [] })) }, own);
  const changed: ComponentChange[] = [];
  for (const entry of configured) {
    const { node, component } = entry;
    const successor = successorOf(
      host,
      component,
      parts.filter(({ service }) => !owners.has(service.name)),
    );
    if (successor !== undefined) owners.set(successor.service.name, entry);
    const service = successor?.service ?? serviceOf(facts, component);
    const differences = successor ? [replacedBy(component, successor)] : await missingServices(host, component);
    if (service !== undefined) {
      const compared = { component, service, part: parts.find((one) => one.service === service) };
      const endpoints = await compareEndpoints(host, {
        ...compared,
        next: atNextStart.find((one) => one.service.name === service.name),
        others: parts.filter((one) => one.service !== service),
        answer: (name) => interview.given(service, name),
      });
      differences.push(...(await comparePaths(facts, compared)), ...endpoints);
    }
    changed.push(...differences.map((one) => ({ ...one, node, component: component.binary_name })));
  }
  // A component under the process runtime, or under an alias of its unit, shows up with another service's name.
  const isConfigured = ({ service, dataDir }: Part): boolean =>
    owners.has(service.name) ||
    configured.some(
      ({ component }) =>
        component.data_dir === dataDir &&
        serviceOf(facts, component) === undefined &&
        !host.missing.has(serviceNames(component)[0] ?? ''),
    );
  const added: NewService[] = [];
  for (const group of groupParts(facts, parts, interview)) {
    const members = group.flatMap(({ service }) => owners.get(service.name) ?? []);
    for (const part of group) {
      const { service } = part;
      if (isConfigured(part) || service.name === AGENT_UNIT || interview.isSkipped(service)) continue;
      if (!part.isRunning && !interview.isChosen(service)) continue;
      const sharing = members.find(({ component }) => component.install_path === part.installation?.installPath);
      if (sharing === undefined) added.push(newService(part, members[0]?.node ?? null));
      else changed.push(additionalUnit(sharing, part, changed));
    }
  }
  return withMergedNodes({ changed, added }, configured, { services: facts.services, parts }, interview);
}

/** What discovery says about the services that may be nodes, but that it would not add without an answer. */
export async function doubtsAbout(facts: HostFacts, answers: Answers): Promise<string[]> {
  const interview = new Interview(answers, facts.services);
  await findParts(facts, interview);
  const running = facts.services.filter(({ processes }) => processes.length > 0);
  return running.flatMap(({ name }) => {
    const question = interview.questions.find(({ id }) => id === `${name}:include` || id === `${name}:client`);
    const notes = interview.notes.filter((note) => note.includes(`${name}:client=`));
    return question === undefined ? notes : [`${question.text} To decide, pass --only ${name} or --skip ${name}.`];
  });
}

/** The services to describe even if no preset knows their client. */
async function likelyNodes(
  { facts }: HostReading,
  configured: readonly Configured[],
  interview: Interview,
): Promise<Service[]> {
  const components = configured.map(({ component }) => component);
  const names = components.flatMap(serviceNames);
  const orphans = components.filter((one) => !serviceOf(facts, one)?.isInUse).map(({ install_path }) => install_path);
  const likely: Service[] = [];
  for (const service of facts.services.filter(({ runtime }) => runtime !== null)) {
    const programs = [service.command?.argv[0] ?? '', ...service.processes.map(({ exe }) => exe)];
    const isNamed = names.includes(service.name) || interview.isChosen(service);
    if (isNamed || programs.some((program) => orphans.includes(program))) likely.push(service);
    else if (service.processes.length > 0) {
      const suspect = interview.isSkipped(service)
        ? null
        : await suspectIn(facts, service, await followCommand(facts, service));
      if (suspect?.evidence === 'strong') likely.push(service);
    }
  }
  return likely;
}

/** Runs discovery's rules without asking. What they would ask about is left out of a part. */
async function partsOf(facts: HostFacts, nodes: readonly Service[], given: Answers['values'] = {}): Promise<Part[]> {
  const each = (services: readonly Service[], field: string, value: string): Record<string, string> =>
    Object.fromEntries(services.map(({ name }) => [`${name}:${field}`, value]));
  const values = { ...each(nodes, 'include', 'yes'), ...given };
  const known = await findParts(facts, new Interview({ values }, facts.services));
  const rest = nodes.filter((service) => !known.some((part) => part.service.name === service.name));
  if (rest.length === 0) return known;
  const asOthers = { values: { ...each(rest, 'client', 'other'), ...values }, only: rest.map(({ name }) => name) };
  return [...known, ...(await findParts(facts, new Interview(asOthers, facts.services)))];
}

/** The one service that has taken over from a component's service that is deleted, or stopped and disabled. */
function successorOf(host: HostReading, component: ComponentConfig, parts: readonly Part[]): Part | undefined {
  const isMissing = host.missing.has(serviceNames(component)[0] ?? '');
  if (!isMissing && serviceOf(host.facts, component)?.isInUse !== false) return undefined;
  const { validator_client, endpoints = {}, data_dir, install_path } = component;
  const mayValidate = validator_client === true || 'keymanager' in endpoints;
  const fitting = parts.filter(
    ({ isRunning, runtime, role, dataDir, installation }) =>
      (isRunning || (isMissing && runtime.type === 'systemd')) &&
      (role !== 'validator' || mayValidate) &&
      (runtime.type === 'docker' || installation !== null) &&
      (dataDir === null ? isMissing && installation?.installPath === install_path : dataDir === data_dir),
  );
  return fitting.find(({ isRunning }) => isRunning) ?? fitting[0];
}

function replacedBy(component: ComponentConfig, { service, runtime, installation }: Part): Difference {
  const fields = runtime.type === 'systemd' ? { user: undefined, ...runtime } : runtime;
  const fix: FieldEdit[] =
    runtime.type === component.runtime.type
      ? Object.entries(fields).map(([key, value]) => [['runtime', key], value])
      : [
          [['runtime'], runtime],
          [['install_path'], installation?.installPath],
          ...FIELDS_OF_FILES.map((field): FieldEdit => [[field], undefined]),
        ];
  const found = `${service.name} has replaced ${serviceNames(component)[0]}`;
  return { found, advice: APPLY_IT, breaks: 'install', fix };
}

async function missingServices({ facts, missing }: HostReading, component: ComponentConfig): Promise<Difference[]> {
  const { runtime, data_dir } = component;
  const names = serviceNames(component);
  const gone = names.filter((name) => missing.has(name));
  const [main = ''] = names;
  if (gone.length === 0) return [];
  const difference = { found: `${gone.join(' and ')} no longer exists`, advice: APPLY_IT, breaks: 'install' } as const;
  if (runtime.type === 'systemd' && !missing.has(main)) {
    const kept = runtime.additional_units?.filter((_, index) => !missing.has(names[index + 1] ?? ''));
    return [{ ...difference, fix: [[['runtime', 'additional_units'], kept]] }];
  }
  // `docker compose down` deletes a container to stop it, and a node can outlive its unit or be started by hand.
  const mayReturn =
    runtime.type === 'docker'
      ? (await facts.file(data_dir)) !== null
      : facts.services.some(({ processes }) =>
          processes.some(({ openFiles }) => openFiles.some((file) => file.startsWith(`${data_dir}/`))),
        );
  if (gone.length === names.length && !mayReturn) return [{ ...difference, fix: 'remove' }];
  const advice = `Create it again or, if it is gone for good, run on the host: ${REFRESH} --remove ${main}`;
  return [{ ...difference, advice }];
}

function additionalUnit(
  { node, component }: Configured,
  part: Part,
  earlier: readonly ComponentChange[],
): ComponentChange {
  const { service, dataDir, endpoints, validatorClient } = part;
  const unit = service.name.slice(service.name.indexOf('/') + 1);
  const entry = { unit, ...(dataDir !== null && dataDir !== component.data_dir && { data_dir: dataDir }) };
  const fix: FieldEdit[] = [[['runtime', 'additional_units', -1], entry]];
  const isFirst =
    component.endpoints?.keymanager === undefined && !earlier.some((one) => one.node === node && one.isValidator);
  if (endpoints.keymanager)
    fix.push([
      ['endpoints', isFirst ? 'keymanager' : `keymanager-${serviceNames(component).length + earlier.length + 1}`],
      endpoints.keymanager,
    ]);
  else if (validatorClient) fix.push([['validator_client'], true]);
  const found = `${service.name} also runs ${component.install_path}, but is not in agent.yaml`;
  return {
    node,
    component: component.binary_name,
    found,
    advice: APPLY_IT,
    fix,
    isValidator: part.isValidator === true,
  };
}

function newService({ service: { name: service }, name, isValidator }: Part, node: string | null): NewService {
  const command = node === null ? 'a new line from `hoodctl join-command`' : `\`${REFRESH}\``;
  return {
    service,
    node,
    isValidator: isValidator === true,
    found: `${service} runs ${name} on this host, but is not in agent.yaml`,
    advice: `To add it, run ${command} on the host. To ignore it: ${REFRESH} --skip ${service}`,
  };
}
