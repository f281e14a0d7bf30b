import { resolve } from 'node:path';
import { DATA_DIR_OPTIONS } from '@hoodcloud/contracts/presets/recognition/recognitions';
import { isWithin } from '../../host/resolve-links.ts';
import { optionValues } from '../commands/arguments.ts';
import { isSupervisor } from '../commands/follow-command.ts';
import { type Invocation, plainName } from '../commands/invocation.ts';
import { UNKNOWN } from '../commands/shell-words.ts';
import type { HostFacts, Service, ServiceRuntime } from '../facts/host-facts.ts';
import { fileOf, storedPath } from '../facts/service-paths.ts';
import { routeTo } from './addresses.ts';
import { isDatabaseFile } from './data-dir.ts';
import type { Endpoints } from './endpoints.ts';
import { installationOf, type Program } from './install-path.ts';
import type { Interview } from './interview.ts';
import { componentName, type Part } from './part.ts';
import { isNotANode, runningPrograms } from './recognize.ts';
import { versionOfImage } from './version.ts';

/** A program that no preset describes, and that may be a node. */
export interface Suspect extends Program {
  /** As the service sees it. */
  readonly dataDir: string | null;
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
    const { args, cwd, process } = invocation;
    const [written] = DATA_DIR_OPTIONS.flatMap((name) => optionValues(args, name)).filter((value) => value !== null);
    const directory = written === undefined ? null : await fileOf(host, service, resolve(cwd, written));
    const dataDir = directory?.kind === 'directory' ? resolve(cwd, written ?? '') : null;
    const hasDatabase = process?.openFiles.some(
      (file) => isDatabaseFile(file) && isWithin(directory?.realPath ?? '\0', file),
    );
    const isSupervised = configured.some(isSupervisor) && (process?.exe ?? invocation.program).includes('/cosmovisor/');
    const isServer = (process?.listens.length ?? 0) > 0 || dataDir !== null;
    const weak = isServer && !service.isPackaged ? 'weak' : 'none';
    const evidence = service.isInUse ? (hasDatabase || isSupervised ? 'strong' : weak) : 'none';
    suspects.push({ host, service, invocation, configured, dataDir, evidence });
  }
  const best = (evidence: Suspect['evidence']): Suspect | undefined =>
    suspects.find((one) => one.evidence === evidence);
  return best('strong') ?? best('weak') ?? best('none') ?? null;
}

/**
 * Describes a service that the operator has called a node. Its binary is not run and its ports are not tried, because
 * nothing says how it would react.
 */
export async function unknownPart(suspect: Suspect, runtime: ServiceRuntime, interview: Interview): Promise<Part> {
  const { service, invocation } = suspect;
  const installation = service.container ? null : await installationOf(suspect, interview);
  const dataDir = interview.settle(service, 'data_dir', suspect.dataDir && storedPath(service, suspect.dataDir), {
    text: `Which directory holds the data of ${service.name}?`,
  });
  const urls = (invocation.process?.listens ?? []).flatMap((socket) => routeTo(service, socket)?.url ?? []);
  const listens = urls.length === 0 ? '' : ` It listens on ${[...new Set(urls)].join(', ')}.`;
  const endpoints: Endpoints['configs'] = {};
  for (const [name, what] of [
    ['metrics', 'Prometheus metrics'],
    ['rpc', 'JSON or JSON-RPC endpoint'],
  ] as const) {
    const found = endpoints.metrics === undefined ? null : 'none';
    const text = `What is the URL of the ${what} of ${service.name} (or none)?${listens}`;
    const url = interview.settle(service, name, found, { text });
    if (url !== null && url !== 'none') endpoints[name] = { url };
  }
  return {
    service,
    runtime,
    name: componentName(plainName(installation?.installPath ?? invocation.program)),
    preset: null,
    role: null,
    version: service.container && versionOfImage(service.container.image),
    isRunning: invocation.process !== null,
    chain: { id: null, name: null, suggestion: null },
    isValidator: null,
    installation,
    dataDir,
    configRoots: [],
    endpoints,
    upstream: null,
  };
}
