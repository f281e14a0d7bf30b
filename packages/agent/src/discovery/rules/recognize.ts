import type { Recognition } from '@hoodcloud/contracts/presets/clients/preset';
import { NOT_NODES, RECOGNITIONS } from '@hoodcloud/contracts/presets/recognitions';
import { withoutTag } from '../../runtime/artifacts/image-reference.ts';
import { commandWords, leadingCommands } from '../commands/arguments.ts';
import { isLauncher, isSupervisor } from '../commands/follow-command.ts';
import { type Invocation, invocationOf, namesOf } from '../commands/invocation.ts';
import type { HostFacts, Service } from '../facts/host-facts.ts';
import { ClientSettings } from './client-settings.ts';
import { type DataDir, locate } from './data-dir.ts';

/** A program that runs a known client as a node. */
export interface Match {
  readonly settings: ClientSettings;
  readonly dataDir: DataDir | null;
  /** Why it may be something else; it continues a sentence about the service. */
  readonly doubt: string | null;
  /** It is a fork of the client: it is set up and probed like the original, but gets none of its releases. */
  readonly isFork?: true;
}

const ONLY_PRINTS = /^(--?(version|help)|-h|-V)$/;

/** The programs that run in a service, oldest first, without its shells and launchers. */
export function runningPrograms({ processes }: Service): Invocation[] {
  return processes.filter(({ exe }) => !isLauncher(exe)).map((process) => invocationOf(process, process));
}

export function isNotANode(invocation: Invocation): boolean {
  return isSupervisor(invocation) || namesOf(invocation).some((name) => NOT_NODES.some((one) => one.test(name)));
}

/** The clients of an image. */
export function clientsOfImage(image: string): Recognition[] {
  const repository = `/${withoutTag(image.split('@')[0] ?? '')}`;
  return RECOGNITIONS.filter(({ images = [] }) => images.some((name) => repository.endsWith(`/${name}`)));
}

/**
 * The nodes among some programs. A node's workers, and scripts of the same name around it, count as that node.
 * @param programs the one to prefer first
 */
export async function matchesAmong(
  host: HostFacts,
  service: Service,
  programs: readonly Invocation[],
): Promise<Match[]> {
  const matches: Match[] = [];
  for (const invocation of programs) {
    const match = await recognize(host, service, invocation);
    if (match !== null) matches.push(match);
  }
  const certain = matches.filter(({ doubt }) => doubt === null);
  return (certain.length > 0 ? certain : matches).filter(
    (match, index, all) => !all.slice(0, index).some((earlier) => isSameNode(earlier, match)),
  );
}

/** Takes a program as one of these clients, whatever its name. */
export async function matchAs(
  host: HostFacts,
  service: Service,
  invocation: Invocation,
  clients: readonly Recognition[],
): Promise<Match | null> {
  const client = clients.find((one) => runsNode(one, invocation)) ?? clients[0];
  if (client === undefined) return null;
  const settings = new ClientSettings(host, service, client, invocation);
  return { settings, dataDir: await locate(settings), doubt: null };
}

function isSameNode(one: Match, other: Match): boolean {
  const isSameData = one.dataDir === null || other.dataDir === null || one.dataDir.path === other.dataDir.path;
  // A running node may have children of another name. In a script, another client is another branch.
  const [ours, theirs] = [one.settings.client, other.settings.client];
  const isSameClient = ours.preset === theirs.preset || one.settings.invocation.process !== null;
  return isSameData && isSameClient && ours.role === theirs.role;
}

async function recognize(host: HostFacts, service: Service, invocation: Invocation): Promise<Match | null> {
  const named = RECOGNITIONS.filter((client) => isNamed(client, invocation));
  const anyName = (): Recognition[] =>
    isNotANode(invocation) || invocation.kind !== 'binary'
      ? []
      : RECOGNITIONS.filter(({ programs }) => programs.length === 0);
  for (const client of (named.length > 0 ? named : anyName()).filter((one) => runsNode(one, invocation))) {
    const settings = new ClientSettings(host, service, client, invocation);
    const dataDir = await locate(settings);
    const { required_options: options } = client;
    if (options !== undefined && !options.some((name) => settings.explicit({ switches: { [name]: 'true' } }))) continue;
    if (named.length === 0 && dataDir === null) continue;
    return { settings, dataDir, doubt: doubtAbout(settings, dataDir) };
  }
  return null;
}

function doubtAbout({ client, invocation }: ClientSettings, dataDir: DataDir | null): string | null {
  const { program, kind, process } = invocation;
  if (kind === 'script' && client.start_script === undefined)
    return `runs ${program}, which is a script and not a binary.`;
  if (client.programs.length === 0 && process !== null && dataDir?.isOpen !== true) {
    return `runs ${program} on the node directory ${dataDir?.path}, but has no database open there.`;
  }
  return null;
}

function isNamed({ programs, start_script }: Recognition, invocation: Invocation): boolean {
  if (invocation.kind === 'java') return start_script?.main_class === invocation.mainClass;
  return namesOf(invocation).some((name) => programs.includes(name));
}

/** Whether the arguments start a node, as opposed to a console, an export or a key command. */
export function runsNode({ commands, other_commands = [] }: Recognition, { args, process }: Invocation): boolean {
  const others = [...other_commands, 'version', 'help'];
  // A word after an option may be its value, as in `--datadir db`. A process that listens is a node after all.
  const isOther = commandWords(args).some(
    ({ word, isCertain }) => others.includes(word) && (isCertain || (process?.listens.length ?? 0) === 0),
  );
  if (isOther || args.some((word) => ONLY_PRINTS.test(word))) return false;
  if (commands === undefined) return true;
  const leading = leadingCommands(args);
  const known = RECOGNITIONS.flatMap((client) => client.commands ?? []);
  return commands.includes(leading.find((word) => known.includes(word)) ?? '');
}
