import type { ComponentEntry, DiscoveredComponent, DiscoveredNode } from './findings.ts';
import type { Group } from './group-parts.ts';
import type { Field, Interview } from './interview.ts';
import type { Part } from './part.ts';
import { settleBeacon } from './validator-client.ts';

/** Null while a question about the node is open. */
export function describeNode(group: Group, interview: Interview): Omit<DiscoveredNode, 'name'> | null {
  const chainId = chainIdOf(group, interview);
  const validators = group.map(({ isValidator }) => isValidator);
  const found = validators.includes(true) ? 'validator' : validators.includes(null) ? null : 'full';
  const { service } = answering(group, 'type', interview);
  const nodeType = interview.settle(service, 'type', found, {
    text: `Is the node of ${service.name} a validator or a full node?`,
    choices: ['validator', 'full'],
  });
  const parts = group.map((part) => withBeacon(part, group, interview));
  const isOpen = group.some((part) => interview.questions.some(({ id }) => id.startsWith(`${part.service.name}:`)));
  return chainId === null || nodeType === null || isOpen
    ? null
    : { chainId, nodeType, components: componentsOf(parts) };
}

/** An answer about a node may be given for any of its services. */
function answering(group: Group, field: Field, interview: Interview): Part {
  return group.find(({ service }) => interview.given(service, field) !== undefined) ?? group[0];
}

function chainIdOf(group: Group, interview: Interview): string | null {
  const { service } = answering(group, 'chain', interview);
  const chains = group.map(({ chain }) => chain);
  const ids = [...new Set(chains.flatMap(({ id }) => id ?? []))];
  const unlisted = chains.find(({ id, name }) => id === null && name !== null);
  const claims = group.flatMap(({ service, chain: { id, name } }) =>
    name === null ? [] : `${service.name} says ${id ?? `"${name}"`}`,
  );
  const disagree = ids.length + Number(unlisted !== undefined) > 1;
  const problem = disagree
    ? `is part of a node whose services name different chains (${claims.join(', ')})`
    : unlisted
      ? `is on the chain "${unlisted.name}", which its preset does not list (for a fork of the client, answer client=other)`
      : 'does not say which chain it is on';
  return interview.settle(service, 'chain', ids.length === 1 && !unlisted ? (ids[0] ?? null) : null, {
    text: `${service.name} ${problem}. What is the ID of its chain?`,
    suggestion: disagree ? null : (unlisted?.suggestion ?? chains[0]?.suggestion),
  });
}

/** A validator client whose beacon node is not part of the node needs that one's URL. */
function withBeacon(part: Part, group: Group, interview: Interview): Part {
  if (part.role !== 'validator' || group.some(({ endpoints }) => endpoints.beacon)) return part;
  const beacon = settleBeacon(part.service, part.validatorClient?.beaconUrl ?? null, interview);
  return beacon === null ? part : { ...part, endpoints: { ...part.endpoints, beacon } };
}

/** Units that run one file are one component, because an upgrade changes the file for all of them. */
function componentsOf(group: readonly Part[]): DiscoveredComponent[] {
  const leaderOf = (part: Part): Part => group.find((other) => other === part || sharesRelease(other, part)) ?? part;
  const names = new Set<string>();
  return group
    .filter((part) => leaderOf(part) === part)
    .map((part) => {
      const followers = group.filter((other) => other !== part && leaderOf(other) === part);
      const name = unusedName(part.name, names);
      return {
        name,
        preset: part.preset,
        ...(part.health && { health: part.health }),
        version: part.version,
        layout: part.installation?.layout ?? (part.service.container?.composeProject ? 'compose' : 'image'),
        services: [part, ...followers].map(({ service, isRunning }) => ({ name: service.name, running: isRunning })),
        config: entryOf(name, part, followers),
      };
    });
}

function sharesRelease(one: Part, other: Part): boolean {
  if (one.runtime.type !== 'systemd' || other.runtime.type !== 'systemd') return false;
  return one.runtime.user === other.runtime.user && one.installation?.realPath === other.installation?.realPath;
}

function entryOf(name: string, part: Part, followers: readonly Part[]): ComponentEntry {
  const { installation, dataDir, runtime } = part;
  const { metrics, ...own } = part.endpoints;
  const names = new Set(Object.keys(own));
  const keymanagers = followers.flatMap((other) => other.endpoints.keymanager ?? []);
  const endpoints = { ...own, ...Object.fromEntries(keymanagers.map((one) => [unusedName('keymanager', names), one])) };
  const lacksKeys = !names.has('keymanager') && [part, ...followers].some(({ validatorClient }) => validatorClient);
  const roots = [...new Set([part, ...followers].flatMap(({ configRoots }) => configRoots))];
  const additional_units = followers.flatMap((other) =>
    other.runtime.type === 'systemd'
      ? [
          {
            unit: other.runtime.unit,
            ...(other.dataDir && other.dataDir !== dataDir ? { data_dir: other.dataDir } : {}),
          },
        ]
      : [],
  );
  return {
    binary_name: name,
    ...(installation && { install_path: installation.installPath }),
    ...(installation?.releasesDir ? { releases_dir: installation.releasesDir } : {}),
    ...(part.releaseFiles?.length ? { release_files: part.releaseFiles } : {}),
    data_dir: dataDir ?? '',
    ...(roots.length > 0 && { config_roots: roots }),
    ...(metrics && { metrics_url: metrics.url }),
    ...(Object.keys(endpoints).length > 0 && { endpoints }),
    ...(lacksKeys && { validator_client: true }),
    runtime: { ...runtime, ...(additional_units.length > 0 && { additional_units }) },
  };
}

/** Numbers a name that is taken, and takes the result. */
export function unusedName(wanted: string, taken: Set<string>): string {
  let name = wanted;
  for (let number = 2; taken.has(name); number++) name = `${wanted}-${number}`;
  taken.add(name);
  return name;
}
