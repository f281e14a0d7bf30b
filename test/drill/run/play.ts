import { emptyHistory, type History, type Sample } from '../history/history.ts';
import { type Fleet, type FleetOptions, startFleet } from '../lab/fleet.ts';
import { Judge } from '../properties/judge.ts';
import { disturb } from './disturb.ts';
import { repair } from './repair.ts';
import { Run } from './run.ts';
import { type Catalog, type Disturbance, nameOf, type Operation, type Scenario } from './scenario.ts';

const LONGEST_WATCH_SECONDS = 240;
const SHOWS_ITSELF_SECONDS = 65;

export interface Played {
  readonly history: History;
  /** The journal of each host, by its name. */
  readonly logs: Record<string, string>;
}

/** Plays a scenario on a fleet of its own. It judges nothing, and never rejects. */
export async function play(
  scenario: Scenario,
  catalog: Catalog,
  tools: Pick<FleetOptions, 'forkd' | 'prefix'>,
): Promise<Played> {
  const history = emptyHistory(nameOf(scenario));
  const logs: Record<string, string> = {};
  const operation = catalog.operations.get(scenario.operation) as Operation;
  const strikes = scenario.strikes.map((strike) => ({
    ...strike,
    ...(catalog.disturbances.get(strike.disturbance) as Disturbance),
  }));
  const cleanUp: (() => unknown)[] = [];
  const spoil = (error: unknown): void => {
    history.spoiled ??= error instanceof Error ? error.message : String(error);
  };
  try {
    const fleet = await startInTurn({
      ...tools,
      runtime: scenario.runtime,
      dialsBothWays: scenario.release !== 'refuses-peers', // a sentry that dials its validator would hide that fault
      equip: async (host, runtime) =>
        (await Promise.all([operation, ...strikes].map((part) => part.equip?.(host, runtime)))).join(' '),
      onNotification: (type) => history.notifications.push({ at: history.samples.at(-1)?.at ?? 0, type }),
      defer: (step) => cleanUp.push(step),
    });
    const run = new Run(fleet, history);
    for (const { delaySeconds = 0, delayBlocks = 0 } of strikes) {
      run.patienceSeconds += delaySeconds;
      run.delayBlocks += delayBlocks;
    }
    cleanUp.push(async () => {
      run.end();
      for (const host of [fleet.server.host, ...fleet.ours]) {
        logs[host.name] = (await host.exec('journalctl', '-o', 'short-iso', '-u', 'hoodcloud-*', '-u', 'forkd')).stdout;
      }
    });
    await run.needs('a healthy fleet', isHealthy);
    history.samples.splice(0, history.samples.length - 1);
    await disturb(run, operation, scenario.release, strikes);
    await watch(run);
    const deeds = history.deeds.length;
    await repair(run);
    history.repairedAt = run.now;
    await watch(run, history.deeds.length > deeds ? undefined : 0);
  } catch (error) {
    spoil(error);
  }
  for (const step of cleanUp.reverse()) await Promise.resolve().then(step).catch(spoil);
  return { history, logs };
}

let lastStart: Promise<unknown> = Promise.resolve();

/** A start takes both cores for half a minute. Several at once would starve the fleets that are being judged. */
function startInTurn(options: FleetOptions): Promise<Fleet> {
  const start = (): Promise<Fleet> => startFleet(options);
  const started = lastStart.then(start, start);
  lastStart = started;
  return started;
}

function isHealthy({ nodes, said, votes }: Sample): boolean {
  const areShown = Object.keys(nodes).every((name) => said?.nodes[name]?.state === 'healthy');
  return areShown && said?.nodes.validator?.signing === 'signing' && votes.endsWith('.....');
}

/** Goes on observing until every finding has ended or become a violation. A bad release gets time to show itself. */
async function watch(run: Run, leastSeconds = 10): Promise<void> {
  const end = run.now + LONGEST_WATCH_SECONDS;
  await run.wait(Math.max(leastSeconds, ...badSince(run).map((at) => at + SHOWS_ITSELF_SECONDS - run.now)));
  const judge = new Judge(run.history);
  do await run.wait(3);
  while (judge.judgement().isOpen && run.now < end);
  await run.needs('an answer of the API', ({ said }) => said);
}

/** For each node that runs a bad release, when it first did so with its present key. */
function badSince({ history, latest }: Run): number[] {
  return Object.entries(latest.nodes)
    .filter(([, { release }]) => history.releases[release ?? ''] === 'bad')
    .flatMap(
      ([name, { release, keyFile }]) =>
        history.samples.find(({ nodes }) => nodes[name]?.release === release && nodes[name]?.keyFile === keyFile)?.at ??
        [],
    );
}
