import { dirname, join } from 'node:path';
import type { Preset } from '@hoodcloud/contracts/presets/clients/preset';
import { isWithin } from '../../host/resolve-links.ts';
import { findProgram, isSupervisor, supervisedBinary } from '../commands/follow-command.ts';
import { type Invocation, invocationOf, namesOf, plainName } from '../commands/invocation.ts';
import { fileOf, type HostFacts, type Service, storedPath } from '../facts/host-facts.ts';
import type { Layout } from './findings.ts';
import type { Interview } from './interview.ts';

export interface Installation {
  readonly installPath: string;
  readonly realPath: string;
  readonly releasesDir: string | null;
  readonly layout: Layout;
}

/** A program of a service, and what the service's configured command leads to. */
export interface Program {
  readonly host: HostFacts;
  readonly service: Service;
  readonly invocation: Invocation;
  readonly configured: readonly Invocation[];
}

const IN_COSMOVISOR = /^(.*\/cosmovisor)\/(?:genesis|current|upgrades\/[^/]+)\/(bin\/[^/]+)$/;

/** Where the release is installed. Links are kept as the unit names them, because an upgrade may move them. */
export async function installationOf(
  program: Program,
  interview: Interview,
  releases?: Preset['releases'],
): Promise<Installation | null> {
  const { host, service, invocation } = program;
  const { found, suggestion, problem } = await (invocation.kind === 'java'
    ? startScript(program)
    : binary(program, releases?.layout === 'directory'));
  const installPath = interview.settle(service, 'install_path', found && storedPath(service, found), {
    text: `${service.name} ${problem}. Which file should an upgrade replace?`,
    suggestion,
  });
  if (installPath === null) return null;
  const { realPath = installPath, kind } = (await host.file(installPath)) ?? {};
  const [, cosmovisor] = /^(.*\/cosmovisor)\/current\//.exec(installPath) ?? [];
  if (cosmovisor !== undefined) {
    return { installPath, realPath, releasesDir: join(cosmovisor, 'upgrades'), layout: 'cosmovisor' };
  }
  const single = realPath === installPath ? 'file' : 'link';
  const unpacked =
    kind === 'script' || releases?.layout === 'directory' ? 'directory' : releases?.files ? 'files' : single;
  const layout = (await host.packageOf(realPath)) === null ? unpacked : 'package';
  return { installPath, realPath, releasesDir: null, layout };
}

interface Search {
  readonly found: string | null;
  readonly suggestion: string | null;
  readonly problem: string;
}

async function binary({ host, service, invocation, configured }: Program, isDirectory: boolean): Promise<Search> {
  const { process, kind, env } = invocation;
  const realPathOf = async (path: string): Promise<string | undefined> => (await fileOf(host, service, path))?.realPath;
  if (process === null) {
    const found = await findProgram(host, service, invocation);
    if (kind === 'script' && !isDirectory) {
      return { found: null, suggestion: null, problem: `is not running, and ${found} may be only a wrapper script` };
    }
    return { found, suggestion: null, problem: `is not running, and ${invocation.program} was not found` };
  }
  const running = kind === 'binary' ? process.exe : ((await realPathOf(invocation.program)) ?? invocation.program);
  const isSupervised = service.processes.some((other) => other !== process && isSupervisor(invocationOf(other)));
  const [, cosmovisor, inside = ''] = (isSupervised && IN_COSMOVISOR.exec(running)) || [];
  const next = [
    ...configured.filter((one) => one.kind === kind && one.program.startsWith('/')).map((one) => one.program),
    ...(isSupervised ? [supervisedBinary(env), cosmovisor && join(cosmovisor, 'current', inside)] : []),
  ].filter((path) => typeof path === 'string');
  for (const path of next) {
    if ((await realPathOf(path)) === running) return { found: path, suggestion: null, problem: `runs ${running}` };
  }
  const other = next.findLast((path) => namesOf(invocation).includes(plainName(path)));
  if (other !== undefined) {
    return { found: null, suggestion: other, problem: `runs ${running}, but its next start would run ${other}` };
  }
  const startedAs = await findProgram(host, service, invocation);
  const path = startedAs !== null && (await realPathOf(startedAs)) === running ? startedAs : running;
  const found = (await realPathOf(path)) === undefined ? null : path;
  return { found, suggestion: null, problem: `runs ${running}, which no longer exists` };
}

/** A Java release is a directory with `lib/*.jar` and a start script, which is what the agent tracks. */
async function startScript({ host, service, invocation, configured }: Program): Promise<Search> {
  const jar = (await fileOf(host, service, invocation.program))?.realPath ?? invocation.program;
  const release = dirname(dirname(jar));
  const scripts = configured.filter(({ kind }) => kind === 'script').map(({ program }) => program);
  const problem = `runs ${jar} without a start script of that release`;
  for (const script of scripts.toReversed()) {
    const real = (await fileOf(host, service, script))?.realPath;
    if (real !== undefined && isWithin(join(release, 'bin'), real)) return { found: script, suggestion: null, problem };
  }
  return { found: null, suggestion: scripts.at(-1) ?? null, problem };
}
