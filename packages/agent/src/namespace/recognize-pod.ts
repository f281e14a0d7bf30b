import { basename } from 'node:path';
import type { EndpointName, Recognition } from '@hoodcloud/contracts/presets/clients/preset';
import { presetNamed } from '@hoodcloud/contracts/presets/presets';
import { RECOGNITIONS } from '@hoodcloud/contracts/presets/recognitions';
import type { V1Container, V1PodSpec } from '@kubernetes/client-node';
import type { EndpointConfig } from '../config/probe-fields.ts';
import { followCommand } from '../discovery/commands/follow-command.ts';
import { invocationOf, plainName } from '../discovery/commands/invocation.ts';
import { UNKNOWN } from '../discovery/commands/shell-words.ts';
import type { HostFacts, Service } from '../discovery/facts/host-facts.ts';
import { addressOf } from '../discovery/rules/addresses.ts';
import { type ClientSettings, isOn } from '../discovery/rules/client-settings.ts';
import { unusedName } from '../discovery/rules/describe-node.ts';
import { componentName } from '../discovery/rules/part.ts';
import { clientsOfImage, matchAs, matchesAmong } from '../discovery/rules/recognize.ts';
import { AgentError } from '../errors/agent-error.ts';
import { withoutTag } from '../runtime/artifacts/image-reference.ts';

/** Of the label and the annotations by which a StatefulSet speaks to the agent. */
export const PREFIX = 'hoodcloud.io/';

export type Annotations = Readonly<Record<string, string>>;

export interface PodEndpoint extends Pick<EndpointConfig, 'auth'> {
  readonly port: number;
  readonly path: string;
}

/** A container that runs a client with a preset. */
export interface PodClient {
  readonly container: string;
  readonly binaryName: string;
  readonly settings: ClientSettings;
  readonly endpoints: Partial<Record<EndpointName, PodEndpoint>>;
}

const nothing = async (): Promise<null> => null;
/** The agent sees a pod's spec, but none of its files or processes. */
const UNSEEN: HostFacts = {
  services: [],
  addresses: [],
  gaps: [],
  file: nothing,
  packageOf: nothing,
  namesIn: async () => [],
  read: nothing,
  readJsonString: nothing,
  goModuleVersion: nothing,
  query: nothing,
  outputOf: nothing,
};

/**
 * The clients of a pod, by their command, their image or an annotation.
 * @throws AgentError `invalid_config` that names the annotation to set
 */
export async function clientsOfPod({ containers }: V1PodSpec, annotations: Annotations): Promise<PodClient[]> {
  const clients: PodClient[] = [];
  const names = new Set<string>();
  for (const [index, container] of containers.entries()) {
    // Without a container's name, an annotation is about the first.
    const given = (key: string): string | undefined =>
      annotations[`${PREFIX}${key}.${container.name}`] ?? (index === 0 ? annotations[PREFIX + key] : undefined);
    const settings = await recognize(container, given('client'));
    if (settings === null) continue;
    const name = given('component') ?? presetNamed(settings.client.preset)?.binary ?? settings.variables.program ?? '';
    const binaryName = unusedName(componentName(name), names);
    clients.push({
      container: container.name,
      binaryName,
      settings,
      endpoints: endpointsOf(settings, container, given),
    });
  }
  if (clients.length > 0) return clients;
  throw new AgentError(
    'invalid_config',
    `no container runs a known client: name its preset in the annotation ${PREFIX}client, such as cosmos-sdk`,
  );
}

async function recognize(container: V1Container, preset: string | undefined): Promise<ClientSettings | null> {
  if (preset === 'none') return null;
  const service = serviceOf(container);
  const programs = (await followCommand(UNSEEN, service)).toReversed();
  const named = RECOGNITIONS.filter((one) => one.preset === preset || one.preset === `${preset}-validator`);
  if (preset !== undefined && named.length === 0)
    throw new AgentError('invalid_config', `the annotation ${PREFIX}client names "${preset}", which is not a preset`);
  const [byCommand] = preset === undefined ? await matchesAmong(UNSEEN, service, programs) : [];
  const candidates: readonly Recognition[] = preset === undefined ? clientsOfImage(container.image ?? '') : named;
  const main = programs[0] ?? invocationOf(service.command);
  return (byCommand ?? (await matchAs(UNSEEN, service, main, candidates)))?.settings ?? null;
}

/** An image's entrypoint cannot be seen, so it is taken to have the image's name. */
function serviceOf(container: V1Container): Service & { command: NonNullable<Service['command']> } {
  const { name, image = '', args = [], workingDir = '/' } = container;
  const env = Object.fromEntries((container.env ?? []).map(({ name, value }) => [name, value ?? UNKNOWN]));
  const { command = [plainName(basename(withoutTag(image.split('@')[0] ?? '')))] } = container;
  const argv = [...command, ...args].map((word) =>
    word.replace(/\$\((\w+)\)/g, (_, key: string) => env[key] ?? UNKNOWN),
  );
  return {
    name,
    runtime: null,
    processes: [],
    command: { argv, env, cwd: workingDir },
    account: { uid: 0, gid: 0, home: '/' },
    isInUse: true,
    isPackaged: false,
    obstacle: null,
    root: null,
    network: null,
    container: { image, mounts: [], composeProject: null },
  };
}

/** A config file cannot be read, so a port of the endpoint's name, or a declared default port, shows that it is on. */
function endpointsOf(
  settings: ClientSettings,
  { ports = [] }: V1Container,
  given: (key: string) => string | undefined,
): PodClient['endpoints'] {
  const found = Object.entries(settings.client.endpoints ?? {}).flatMap(([name, endpoint]) => {
    const annotated = given(`${name}-port`);
    if (annotated !== undefined && addressOf(annotated) === null)
      throw new AgentError('invalid_config', `the annotation ${PREFIX}${name}-port must be a port, not "${annotated}"`);
    const named = ports.find((port) => port.name === name)?.containerPort.toString();
    const usual = settings.defaults(endpoint.port)[0];
    const { port } = addressOf(annotated ?? settings.explicit(endpoint.port) ?? named ?? usual ?? '') ?? {};
    const isDeclared = annotated !== undefined || ports.some(({ containerPort }) => containerPort === port);
    if (port === undefined || (endpoint.enabled && !isDeclared && !isOn(settings.value(endpoint.enabled)))) return [];
    const login = endpoint.auth?.type === 'cookie' ? endpoint.auth : null;
    const [username, password] = login ? [settings.value(login.username), settings.value(login.password)] : [];
    const auth = username && password ? { auth: { type: 'basic', username, password } as const } : {};
    return [[name, { port, path: endpoint.path ?? '', ...auth }] as const];
  });
  return Object.fromEntries(found);
}
