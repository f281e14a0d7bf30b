import { mkdirSync } from 'node:fs';
import { availableParallelism, loadavg } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { unfixed, worthRepeating } from './campaign/after-fixes.ts';
import { type Agenda, Campaign } from './campaign/campaign.ts';
import { loadCatalog, scenarioNamed } from './campaign/catalog.ts';
import { EXPECTED_FAILURES } from './campaign/expected-failures.ts';
import { fixPackage } from './campaign/package.ts';
import { calmScenarios } from './campaign/plan.ts';
import { historiesIn, saveRun } from './campaign/records.ts';
import { Results } from './campaign/results.ts';
import { summaryOf, type Verdict, verdictOf } from './campaign/verdict.ts';
import type { History } from './history/history.ts';
import { loadForkd } from './lab/forkd.ts';
import { play } from './run/play.ts';
import { nameOf } from './run/scenario.ts';

const USAGE =
  'npm run drill -- [--seed N] [--minutes M] [--package FILE] [--results FILE] [--lanes N] [--calm | --repeat FILE | SCENARIO…]';
const OPTIONS = {
  seed: { type: 'string', default: '1' },
  minutes: { type: 'string', default: '60' },
  lanes: { type: 'string', default: String(availableParallelism()) },
  package: { type: 'string' },
  results: { type: 'string' },
  calm: { type: 'boolean' },
  repeat: { type: 'string' },
} as const;

/** @returns 0 if the agenda is covered without a failure, 1 after a failure, and 3 if some of it is left */
async function drill(): Promise<number> {
  const { values, positionals } = parseArgs({ options: OPTIONS, allowPositionals: true });
  for (const flag of ['seed', 'minutes', 'lanes'] as const) {
    if (!/^\d+$/.test(values[flag])) throw new Error(`--${flag} must be a whole number, not "${values[flag]}".`);
  }
  const { seed, repeat, calm } = values;
  const catalog = await loadCatalog();
  // The list describes today's product.
  const expected = values.package === '0.3.0' ? [] : EXPECTED_FAILURES;
  const resultsIn = (file: string): Results => new Results(resolve(process.env.INIT_CWD ?? '.', file));
  const chosen = [
    ...positionals.map((name) => nameOf(scenarioNamed(name, catalog))),
    ...(calm ? calmScenarios(catalog).map(nameOf) : []),
    ...(repeat ? worthRepeating(resultsIn(repeat).all, expected, seed) : []),
  ];
  if (repeat && chosen.length === 0) throw new Error(`--repeat: ${repeat} holds no run that counted.`);
  const explores = chosen.length === 0;
  const agenda: Agenda = { seed, explores, scenarios: explores ? expected.map(({ shownBy }) => shownBy) : chosen };

  const { tarball, hash, prefix, folder: home } = await fixPackage(values.package);
  const kind = positionals.length > 0 ? 'named' : calm ? 'calm' : repeat ? 'repeat' : 'pairs';
  const folder = join(home, `${kind}-${seed}`);
  mkdirSync(folder, { recursive: true });
  console.log(`Package: ${tarball}\nRuns are saved in ${folder}\n`);
  const show = ({ result, scenario, lines }: Verdict, remark = ''): void => {
    const again =
      result === 'failed' ? [`To repeat it: npm run drill -- --package ${values.package ?? tarball} ${scenario}`] : [];
    console.log([`${result}: ${scenario}${remark}`, ...lines, ...again].join('\n  '));
  };
  const results = resultsIn(values.results ?? join(folder, 'results.tsv'));
  const judged = (run: string, history: History): Verdict => {
    const verdict = verdictOf(history, expected);
    results.record({ ...verdict, run, package: hash });
    return verdict;
  };
  // A property or the list of expected failures may have changed since.
  if (kind !== 'named') for (const saved of historiesIn(folder)) judged(...saved);
  // Named scenarios are played again whatever their earlier results.
  const earlier = kind === 'named' ? results.all.length : 0;
  // Pairs stay covered after a fix, while calm runs and repeats must pass on this package.
  const done = results.all.slice(earlier).filter((one) => explores || one.package === hash);
  const campaign = new Campaign(catalog, agenda, done);
  for (const verdict of campaign.verdicts) show(verdict);

  const forkd = await loadForkd();
  const endMs = Date.now() + Number(values.minutes) * 60_000;
  const lane = async (): Promise<void> => {
    while (Date.now() < endMs) {
      const [scenario, startedMs] = [campaign.take(), Date.now()];
      if (scenario === undefined) return;
      const played = await play(scenario, catalog, { forkd, prefix });
      const verdict = judged(saveRun(folder, played), played.history);
      campaign.finish(verdict);
      show(verdict, ` (${Math.round((Date.now() - startedMs) / 1000)} s, load ${loadavg()[1]?.toFixed(0)})`);
    }
  };
  await Promise.all(Array.from({ length: Number(values.lanes) }, lane));

  const { verdicts, uncovered } = campaign;
  console.log(
    ['', ...summaryOf(verdicts), `Scenarios and pairs without a run that counted: ${uncovered.length}.`].join('\n'),
  );
  const failed = unfixed(results.all.slice(earlier));
  for (const scenario of failed) console.log(`Not fixed: ${scenario}`);
  return failed.length > 0 ? 1 : uncovered.length > 0 ? 3 : 0;
}

// The labs remove their hosts at the exit, which a signal without a listener would skip.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(130));
process.exit(
  await drill().catch((error: Error) => {
    console.error(`${error.message}\nUsage: ${USAGE}`);
    return 2;
  }),
);
