import { basename } from 'node:path';
import { RECOGNITIONS } from '@hoodcloud/contracts/presets/recognitions';
import { leadingCommands, optionValues } from '../commands/arguments.ts';
import { followCommand, isLauncher, isSupervisor } from '../commands/follow-command.ts';
import { type Invocation, invocationOf } from '../commands/invocation.ts';
import type { HostFacts, Service } from '../facts/host-facts.ts';
import type { Interview } from './interview.ts';
import { forkSignOf, knownPart } from './known-part.ts';
import type { Part } from './part.ts';
import { clientsOfImage, type Match, matchAs, matchesAmong, runningPrograms, runsNode } from './recognize.ts';
import { isEvidentlyNode, type Suspect, suspectIn, unknownPart } from './unknown-part.ts';

/** A unit that runs a container with the `docker` or `podman` command. */
export interface EngineUnit {
  readonly unit: Service;
  readonly args: readonly string[];
  /** It creates the container at every start, as opposed to starting an existing one. */
  readonly creates: boolean;
}

/** Continues a sentence about the unit. */
const RECREATES =
  'creates its container at every start, which would undo an upgrade. Run the container with Compose or a restart policy instead.';

const CLIENT_CHOICES = ['no', 'other', ...new Set(RECOGNITIONS.map(({ preset }) => preset))];

interface Examined {
  readonly service: Service;
  readonly configured: readonly Invocation[];
  readonly matches: readonly Match[];
  readonly engine: EngineUnit | null;
}

/** Decides for each service whether it runs a node, and describes those that do. */
export async function findParts(host: HostFacts, interview: Interview): Promise<Part[]> {
  const all = await Promise.all(host.services.map((service) => examine(host, service)));
  const engines = all.flatMap(({ engine }) => engine ?? []);
  const wanted = all.filter(({ service }) => !interview.isSkipped(service));
  const hasKnownNode = all.some(({ matches }) => matches.length > 0);
  const unknown = wanted.filter(({ service, matches, engine }) => matches.length === 0 && service.runtime && !engine);
  const suspects = await Promise.all(unknown.map(({ service, configured }) => suspectIn(host, service, configured)));
  const hasOtherNode = (await Promise.all(suspects.map(isEvidentlyNode))).includes(true);
  const parts: Part[] = [];
  for (const examined of wanted) {
    const { service, configured, matches, engine } = examined;
    if (engine !== null) {
      const isNode = matches.length > 0 || engine.args.some((word) => clientsOfImage(word).length > 0);
      const hasContainer = host.services.some((other) => runsContainer(engine, other));
      if (isNode && !hasContainer && service.isInUse) interview.refuse(service, RECREATES);
      continue;
    }
    const found = await identify(host, examined, { hasKnownNode, hasOtherNode }, interview);
    if (found === null || !isManageable(examined, found, engines, interview) || service.runtime === null) continue;
    parts.push(
      await ('settings' in found
        ? knownPart(found, service.runtime, configured, interview)
        : unknownPart(found, service.runtime, interview)),
    );
  }
  return parts;
}

/** What runs is trusted over what is configured. In a script, the node is the last command. */
async function examine(host: HostFacts, service: Service): Promise<Examined> {
  const configured = await followCommand(host, service);
  const running = runningPrograms(service);
  let matches = await matchesAmong(host, service, running);
  // Something else listens, so the command has changed since the start, or a branch of its script was not taken.
  const runsOther = running.some(({ process }) => (process?.listens.length ?? 0) > 0);
  if (matches.length === 0) {
    matches = await matchesAmong(host, service, configured.toReversed());
    if (runsOther) matches = matches.filter(({ settings }) => settings.invocation.kind === 'script');
  }
  const main = running[0] ?? configured.at(-1);
  if (matches.length === 0 && service.container !== null && main !== undefined) {
    const clients = clientsOfImage(service.container.image).filter((client) => runsNode(client, main));
    const match = await matchAs(host, service, main, clients);
    const doubt = `has the image ${service.container.image}, but runs ${main.program}.`;
    if (match !== null) matches = [{ ...match, doubt }];
  }
  return { service, configured, matches, engine: engineUnitOf(service, configured) };
}

/** The client that a service runs; null if it runs none, or if that is an open question. */
async function identify(
  host: HostFacts,
  { service, configured, matches }: Examined,
  { hasKnownNode, hasOtherNode }: { readonly hasKnownNode: boolean; readonly hasOtherNode: boolean },
  interview: Interview,
): Promise<Match | Suspect | null> {
  const [match] = matches;
  const isAnswered = interview.given(service, 'client') !== undefined;
  const sign = match?.doubt === null && service.runtime !== null ? await forkSignOf(match) : null;
  if (match?.doubt === null && sign === null && !isAnswered) return match;
  if (service.runtime === null) return match?.settings.client.programs.length ? match : null;
  const suspect = await suspectIn(host, service, configured);
  const invocation = match?.settings.invocation ?? suspect?.invocation;
  if (invocation === undefined) return null;
  if (match === undefined && !isAnswered && (await isEvidentlyNode(suspect))) return suspect;
  if (match === undefined && !isAnswered && !interview.isChosen(service)) {
    if (suspect?.evidence === 'none') return null;
    // Most hosts run other servers too. Those are worth a question only if no node was found.
    if (suspect?.evidence === 'weak' && (hasKnownNode || (hasOtherNode && suspect.dataDir === null))) {
      interview.note(
        service,
        `runs no known client and is skipped. If it is a node: --answer ${service.name}:client=other`,
      );
      return null;
    }
  }
  const ofFork =
    sign &&
    `${sign.text}, so it may run a fork of ${match?.settings.client.preset}, which that preset's releases would replace.`;
  const doubt =
    ofFork ?? match?.doubt ?? `runs ${invocation.process?.exe ?? invocation.program}, which no preset describes.`;
  const answer = interview.settle(service, 'client', null, {
    text: `${service.name} ${doubt} Which client is it ("no": not a node; "other": a node without a preset)?`,
    choices: CLIENT_CHOICES,
    suggestion: sign ? 'other' : match?.settings.client.preset,
  });
  if (answer === null) return null;
  if (answer === 'other' && match && sign) return { ...match, isFork: true };
  if (answer !== 'other')
    return matchAs(
      host,
      service,
      invocation,
      RECOGNITIONS.filter(({ preset }) => preset === answer || preset === `${answer}-validator`),
    );
  return {
    host,
    service,
    configured,
    evidence: 'strong',
    invocation,
    dataDir: match?.dataDir?.path ?? suspect?.dataDir ?? null,
  };
}

/** Refuses what the agent cannot upgrade, and asks about what the operator may not want upgraded. */
function isManageable(
  { service, configured, matches }: Examined,
  found: Match | Suspect,
  engines: readonly EngineUnit[],
  interview: Interview,
): boolean {
  const { invocation } = 'settings' in found ? found.settings : found;
  const scripts = [...configured.map(({ program }) => program), ...(service.command?.argv ?? [])].map((path) =>
    basename(path),
  );
  const updater =
    'settings' in found ? found.settings.client.self_updating?.find((name) => scripts.includes(name)) : undefined;
  const engine = engines.find((one) => runsContainer(one, service));
  const names = matches.map(({ settings }) => settings.client.preset).join(' and ');
  const obstacle = [
    engine?.creates && `is run by ${engine.unit.name}, which ${RECREATES}`,
    service.obstacle,
    matches.length > 1 &&
      `${invocation.process ? 'runs' : 'has commands for'} ${names}, which cannot be stopped separately. ` +
        'Give each its own service, or start it if only one of them runs.',
    updater &&
      `runs ${updater}, which downloads a release at every start and would undo an upgrade. Run the binary directly.`,
  ].find((reason) => typeof reason === 'string');
  if (obstacle !== undefined) {
    if (service.isInUse || interview.isChosen(service)) interview.refuse(service, obstacle);
    else interview.note(service, `is not in use and is skipped. It ${obstacle}`);
    return false;
  }
  const [first] = service.processes;
  const isForeign =
    first && first !== invocation.process && !isLauncher(first.exe) && !isSupervisor(invocationOf(first));
  const doubt = [
    !service.isInUse && 'is stopped and does not start at boot, so it may be a leftover or a standby.',
    engine && `is started by ${engine.unit.name}, which may restart it during an upgrade.`,
    isForeign && service.container === null && `runs the node under ${first.exe}, which an upgrade would stop too.`,
  ].find((reason) => typeof reason === 'string');
  return doubt === undefined || interview.confirm(service, doubt);
}

function engineUnitOf(unit: Service, configured: readonly Invocation[]): EngineUnit | null {
  for (const { program, args } of unit.container === null ? configured : []) {
    const verbs = leadingCommands(args.filter((word) => word !== 'container'));
    if (!/^(docker|podman)$/.test(basename(program))) continue;
    if (verbs.includes('run') || verbs.includes('start')) return { unit, args, creates: verbs.includes('run') };
  }
  return null;
}

function runsContainer({ args, creates }: EngineUnit, { runtime, container }: Service): boolean {
  if (runtime?.type !== 'docker' || container === null) return false;
  if (!creates) return args.includes(runtime.container);
  const [name] = optionValues(args, 'name');
  return name ? name === runtime.container : args.includes(container.image);
}
