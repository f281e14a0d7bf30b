import { dirname, join } from 'node:path';
import type { Setting } from '@hoodcloud/contracts/presets/clients/preset';
import { presetNamed } from '@hoodcloud/contracts/presets/presets';
import { isWithin } from '../../host/resolve-links.ts';
import { findProgram } from '../commands/follow-command.ts';
import { type Invocation, plainName } from '../commands/invocation.ts';
import { fileOf, readablePath, type ServiceRuntime, storedPath } from '../facts/host-facts.ts';
import { addressOf } from './addresses.ts';
import { chainOf } from './chain.ts';
import { type ClientSettings, isOn } from './client-settings.ts';
import { type Endpoints, endpointsOf } from './endpoints.ts';
import { type ForkSign, forkSign, needsBinaryBanner } from './fork-signs.ts';
import { installationOf } from './install-path.ts';
import { Interview } from './interview.ts';
import { componentName, type Part } from './part.ts';
import type { Match } from './recognize.ts';
import { validatorClientOf } from './validator-client.ts';
import { versionOf, versionOutput } from './version.ts';

const METHOD_NOT_FOUND = -32601;

/** Describes a service that runs a client with a preset. */
export async function knownPart(
  match: Match,
  runtime: ServiceRuntime,
  configured: readonly Invocation[],
  interview: Interview,
): Promise<Part> {
  const { settings } = match;
  const { host, service, client, invocation } = settings;
  const preset = presetNamed(client.preset);
  const dataDir = await dataDirOf(match, interview);
  for (const [path, reason] of settings.unreadable)
    interview.note(service, `has the config file ${path}, but ${reason}.`);
  const installation = service.container
    ? null
    : await installationOf({ host, service, invocation, configured }, interview, preset?.releases);
  const endpoints = await endpointsOf(settings, interview);
  await noteMissingMethods(settings, endpoints, interview);
  const chainName = (await endpoints.ask(client.chain.name.query)) ?? settings.value(client.chain.name);
  const upstream = client.upstream && settings.value(client.upstream);
  const addresses = upstream ? upstream.split(',').flatMap((text) => addressOf(text) ?? []) : [];
  const validates = await isValidator(settings, endpoints);
  const runsValidators =
    client.endpoints?.keymanager !== undefined && (validates ?? interview.given(service, 'type') === 'validator');
  return {
    service,
    runtime,
    name: preset?.binary ?? componentName(plainName(installation?.installPath ?? invocation.program)),
    ...(match.isFork ? { preset: null, health: { like: client.preset } } : { preset: client.preset }),
    role: client.role,
    version: await versionOf(settings, endpoints, installation),
    isRunning: invocation.process !== null,
    chain: chainOf(client.chain, chainName),
    isValidator: validates,
    ...(runsValidators && { validatorClient: validatorClientOf(settings, endpoints, interview) }),
    installation,
    dataDir,
    configRoots: configRootsOf(settings),
    releaseFiles: installation ? releaseFilesOf(settings, installation.installPath) : [],
    endpoints: endpoints.configs,
    upstream: addresses.length === 0 ? null : addresses,
  };
}

/** Asks the node who it is, without raising any question. */
export async function forkSignOf({ settings }: Match): Promise<ForkSign | null> {
  const { host, service, client, invocation } = settings;
  const { ask } = await endpointsOf(settings, new Interview({}, []));
  const reported = await ask(client.version.query);
  const path =
    needsBinaryBanner(client, reported) && (invocation.process?.exe ?? (await findProgram(host, service, invocation)));
  const banner = path ? await versionOutput(settings, path) : reported;
  const chain = (await ask(client.chain.name.query)) ?? settings.value(client.chain.name);
  return forkSign(client, { ...invocation, banner, chain, image: service.container?.image });
}

/** An endpoint may be on while a part of its API is off, as Erigon's `net` is by default. */
async function noteMissingMethods(
  { client, service }: ClientSettings,
  { ask }: Endpoints,
  interview: Interview,
): Promise<void> {
  const probes = presetNamed(client.preset)?.health.probes ?? [];
  const codes = await Promise.all(
    probes.map(({ rpc }) => rpc && ask({ endpoint: 'rpc', request: rpc, value: 'error.code' })),
  );
  for (const { rpc, accept_errors } of probes.filter((_, index) => Number(codes[index]) === METHOD_NOT_FOUND)) {
    const result = accept_errors?.includes(METHOD_NOT_FOUND)
      ? 'the health check does without it'
      : 'its health will be unknown';
    interview.note(service, `does not serve ${rpc}, so ${result}. Enable that method in the node's RPC settings.`);
  }
}

/** The release's further files, if the node is set to look for them elsewhere than beside its binary. */
function releaseFilesOf(settings: ClientSettings, installPath: string): string[] {
  const { files_option, preset } = settings.client;
  const written = files_option && settings.value({ options: [files_option] });
  const directory = written && settings.absolute(written);
  if (!directory || directory === dirname(installPath)) return [];
  return (presetNamed(preset)?.releases.files ?? []).map(({ path }) => join(directory, path));
}

async function dataDirOf({ settings, dataDir }: Match, interview: Interview): Promise<string | null> {
  const { service, client } = settings;
  const written = settings.value(client.data_dir);
  const expected = dataDir?.path ?? (written && settings.absolute(written));
  const stored = expected ? storedPath(service, expected) : null;
  const problem =
    expected && stored === null
      ? `keeps its data in ${expected}, which is not on a volume`
      : 'has no data directory that discovery could confirm';
  const path = interview.settle(service, 'data_dir', dataDir && stored, {
    text: `${service.name} ${problem}. Which directory of this host holds its data?`,
    suggestion: stored,
  });
  if (path !== null && dataDir === null && service.root === '/') {
    settings.variables.data_dir = path;
    await settings.readFiles();
  }
  return path;
}

/** The directory of the main config file, unless other software may have files there. */
function configRootsOf({ service, paths, variables }: ClientSettings): string[] {
  const file = paths.get('config');
  if (file === undefined) return [];
  const directory = dirname(file);
  const isOwn = isWithin(variables.data_dir ?? '/etc/', directory) || /^\/etc\/(?!default$)[^/]+$/.test(directory);
  const stored = isOwn ? storedPath(service, directory) : null;
  return stored === null ? [] : [stored];
}

async function isValidator(settings: ClientSettings, endpoints: Endpoints): Promise<boolean | null> {
  const { host, service, client } = settings;
  const exists = async ({ path, entry }: NonNullable<Setting['exists']>): Promise<boolean> => {
    const filled = settings.fill(path);
    if (filled === null || (await fileOf(host, service, filled)) === null) return false;
    if (entry === undefined) return true;
    return (await host.namesIn(readablePath(service, filled) ?? filled)).some((name) => new RegExp(entry).test(name));
  };
  const holds = async (setting: Setting | undefined): Promise<boolean> => {
    if (setting?.exists !== undefined) return exists(setting.exists);
    return setting !== undefined && isOn((await endpoints.ask(setting.query)) ?? settings.value(setting));
  };
  if (client.validator === undefined) return client.role === 'validator';
  const { if: signs = [], unless, maybe } = client.validator;
  if (await holds(unless)) return false;
  for (const sign of signs) if (await holds(sign)) return true;
  return settings.isIncomplete || (await holds(maybe)) ? null : false;
}
