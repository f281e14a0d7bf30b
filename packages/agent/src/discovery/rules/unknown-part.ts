import { basename, resolve } from 'node:path';
import { ancestorsOf, isWithin } from '../../host/resolve-links.ts';
import { isSharedDirectory } from '../../runtime/tree/shared-directory.ts';
import { optionValues, valuesOfOptions } from '../commands/arguments.ts';
import { isSupervisor } from '../commands/follow-command.ts';
import { type Invocation, plainName } from '../commands/invocation.ts';
import { UNKNOWN } from '../commands/shell-words.ts';
import { fileOf, type HostFacts, type Service, type ServiceRuntime, storedPath } from '../facts/host-facts.ts';
import { routeTo } from './addresses.ts';
import { type ChainFinding, chainOf } from './chain.ts';
import { isDatabaseFile } from './data-dir.ts';
import type { Endpoints } from './endpoints.ts';
import { installationOf, type Program } from './install-path.ts';
import type { Interview } from './interview.ts';
import { componentName, type Part } from './part.ts';
import { isNotANode, runningPrograms } from './recognize.ts';
import { type PortFindings, tryPorts } from './try-ports.ts';
import { versionOfImage } from './version.ts';

/** Options by which clients take their data directory, the widest first. */
const DATA_DIR_OPTIONS = [
  /^(home|home[-_.]?dir|base[-_.]?(path|dir)|data[-_.]?(dir|directory|path|folder)|ledger)$/i,
  /^(\w+\.)?(data|db|database|storage|store|chain[-_]?data)([-_.]?(dir|directory|path|folder))?$/i,
];

/** A program that no preset describes, and that may be a node. */
export interface Suspect extends Program {
  /** As the service sees it. */
  readonly dataDir: string | null;
  /** It has a database open in that directory. */
  readonly hasDatabase?: boolean;
  /** `strong`: it keeps a database in a data directory, or Cosmovisor runs it. `weak`: it listens, or has such a directory. */
  readonly evidence: 'strong' | 'weak' | 'none';
}

/** The program of a service that is most likely to be a node; null if it has none that could be. */
export async function suspectIn(
  host: HostFacts,
  service: Service,
  configured: readonly Invocation[],
): Promise<Suspect | null> {
  const suspects: Suspect[] = [];
  for (const invocation of [...runningPrograms(service), ...configured.toReversed()]) {
    if (isNotANode(invocation) || invocation.program.includes(UNKNOWN)) continue;
    const { process } = invocation;
    const { dataDir, hasDatabase, isNamed } = await dataDirOf({ host, service, invocation, configured });
    const isSupervised = configured.some(isSupervisor) && (process?.exe ?? invocation.program).includes('/cosmovisor/');
    const isServer = (process?.listens.length ?? 0) > 0 || isNamed;
    const weak = isServer && !service.isPackaged ? 'weak' : 'none';
    const evidence = service.isInUse ? ((hasDatabase && isNamed) || isSupervised ? 'strong' : weak) : 'none';
    suspects.push({ host, service, invocation, configured, dataDir, hasDatabase, evidence });
  }
  const best = (evidence: Suspect['evidence']): Suspect | undefined =>
    suspects.find((one) => one.evidence === evidence);
  return best('strong') ?? best('weak') ?? best('none') ?? null;
}

/**
 * The directory around the open databases that an argument names, or that has the program's name. Without an open
 * database, it is the one that a usual option names.
 */
async function dataDirOf({
  host,
  service,
  invocation,
}: Program): Promise<{ dataDir: string | null; hasDatabase: boolean; isNamed: boolean }> {
  const { args, cwd, process, program } = invocation;
  const databases = process?.openFiles.filter(isDatabaseFile) ?? [];
  const named = DATA_DIR_OPTIONS.flatMap((pattern) => valuesOfOptions(args, pattern)).map((path) => resolve(cwd, path));
  const names = [
    plainName(program),
    plainName(program).replace(/(d|-node)$/, ''),
    service.name.replace(/\.service$/, ''),
  ];
  const others = [
    ...args.flatMap((word) => /(?<=^|=)\/.+/.exec(word) ?? []).map((path) => resolve(path)),
    ...databases
      .slice(0, 1)
      .flatMap((file) => ancestorsOf(file))
      .filter((path) => names.includes(basename(path).replace(/^\./, ''))),
  ].filter((path) => !isSharedDirectory(path));
  let unconfirmed: string | null = null;
  for (const path of [...named, ...others]) {
    const directory = await fileOf(host, service, path);
    if (directory?.kind !== 'directory') continue;
    const inside = databases.filter((file) => isWithin(directory.realPath, file)).length;
    const isNamed = named.includes(path);
    if (inside > 0 && (isNamed || inside === databases.length)) return { dataDir: path, hasDatabase: true, isNamed };
    if (isNamed) unconfirmed ??= path;
  }
  return { dataDir: unconfirmed, hasDatabase: false, isNamed: unconfirmed !== null };
}

/** An exporter reports a height too, but keeps no database. Only a program that keeps one is queried unasked. */
export async function isEvidentlyNode(suspect: Suspect | null): Promise<boolean> {
  return suspect?.hasDatabase === true && suspect.evidence !== 'none' && (await tryPorts(suspect)).health !== null;
}

/** Only a full chain ID is certain. Many chains have a `mainnet`, and a binary's name says nothing about its network. */
function chainIn(args: readonly string[], name: string): ChainFinding {
  const idOf = (text: string): string | null => chainOf({ name: {} }, text).id;
  const [id = ''] = valuesOfOptions(args, /^chain[-_.]?id$/i);
  if (/^(?!(main|test|dev)net)[a-z][\w-]*-\d+$/i.test(id)) return { id: idOf(id), name: id, suggestion: null };
  const [network] = valuesOfOptions(args, /^(chain|network)([-_.]?id)?$/i).filter((value) => /^[\w-]+$/.test(value));
  return { id: null, name: null, suggestion: network === undefined ? null : idOf(`${name}-${network}`) };
}

/** Describes a node without a preset. Its binary is not run, because it may ignore `--version` and start a second node. */
export async function unknownPart(suspect: Suspect, runtime: ServiceRuntime, interview: Interview): Promise<Part> {
  const { service, invocation } = suspect;
  const installation = service.container ? null : await installationOf(suspect, interview);
  const dataDir = interview.settle(service, 'data_dir', suspect.dataDir && storedPath(service, suspect.dataDir), {
    text: `Which directory holds the data of ${service.name}?`,
  });
  const urls = (invocation.process?.listens ?? []).flatMap((socket) => routeTo(service, socket)?.url ?? []);
  const listens = urls.length === 0 ? '' : ` It listens on ${[...new Set(urls)].join(', ')}.`;
  const endpoints: Endpoints['configs'] = {};
  const isAnswered = (['metrics', 'rpc'] as const).every((name) => interview.given(service, name) === 'none');
  const tried: PortFindings = isAnswered ? { urls: {}, health: null } : await tryPorts(suspect);
  for (const [name, what] of [
    ['metrics', 'Prometheus metrics'],
    ['rpc', 'JSON or JSON-RPC endpoint'],
    ['beacon', 'Beacon API'],
  ] as const) {
    const isNeeded = name !== 'beacon' && tried.health === null && endpoints.metrics === undefined;
    const text = `What is the URL of the ${what} of ${service.name} (or none)?${listens}`;
    const url = interview.settle(service, name, tried.urls[name] ?? (isNeeded ? null : 'none'), { text });
    if (url !== null && url !== 'none') endpoints[name] = { url };
  }
  const health = tried.health && endpoints[tried.health.endpoint] && tried.health.source;
  if (!health) {
    interview.note(
      service,
      "reports no height and sync status that discovery can identify. Its health is unknown unless the chain's profile has a health check for it.",
    );
  }
  const name = componentName(plainName(installation?.installPath ?? invocation.program));
  const [validates] = optionValues(invocation.args, 'validator');
  return {
    service,
    runtime,
    name,
    ...(health && { health }),
    preset: null,
    role: null,
    version: service.container && versionOfImage(service.container.image),
    isRunning: invocation.process !== null,
    chain: chainIn(invocation.args, name),
    // Nothing can show that it does not sign, and a validator taken for a full node would lose its protections.
    isValidator: validates === null || validates === 'true' ? true : null,
    installation,
    dataDir,
    configRoots: [],
    endpoints,
    upstream: null,
  };
}
