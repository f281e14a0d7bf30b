import { type Catalog, nameOf, type Scenario } from '../run/scenario.ts';
import { scenarioNamed } from './catalog.ts';
import { allPairs, nextScenario, pairsOf } from './plan.ts';
import type { Verdict } from './verdict.ts';

/** What has not counted this often is left open, so that it cannot take the whole campaign. */
const MOST_TRIES = 3;

export interface Agenda {
  readonly seed: string;
  /** These come first. */
  readonly scenarios: readonly string[];
  /** Then all pairs follow, and then random scenarios without an end. */
  readonly explores: boolean;
}

/** Chooses what to play next from what has been played, which is all that resuming takes. */
export class Campaign {
  readonly verdicts: Verdict[];
  readonly #catalog: Catalog;
  readonly #agenda: Agenda;
  readonly #playing: string[] = [];

  constructor(catalog: Catalog, agenda: Agenda, verdicts: readonly Verdict[]) {
    this.#catalog = catalog;
    this.#agenda = agenda;
    this.verdicts = [...verdicts];
  }

  take(): Scenario | undefined {
    const { seed, scenarios, explores } = this.#agenda;
    const named = this.#due(scenarios, (name) => [name])[0];
    if (named === undefined && !explores) return undefined;
    const open = new Set(this.#due(allPairs(this.#catalog), this.#pairsOf));
    const number = this.verdicts.length + this.#playing.length;
    const scenario = named
      ? scenarioNamed(named, this.#catalog)
      : nextScenario(this.#catalog, open, `${seed} ${number}`);
    this.#playing.push(nameOf(scenario));
    return scenario;
  }

  finish(verdict: Verdict): void {
    this.#playing.splice(this.#playing.indexOf(verdict.scenario), 1);
    this.verdicts.push(verdict);
  }

  /** The scenarios and pairs of the agenda that no run has counted for. */
  get uncovered(): string[] {
    const covered = this.#covered;
    const { scenarios, explores } = this.#agenda;
    return [...scenarios, ...(explores ? allPairs(this.#catalog) : [])].filter((one) => !covered.includes(one));
  }

  get #covered(): string[] {
    return this.verdicts
      .filter(({ result }) => result !== 'did not count')
      .flatMap(({ scenario, missedRelease }) => [scenario, ...this.#pairsOf(scenario).slice(missedRelease ? 1 : 0)]);
  }

  readonly #pairsOf = (name: string): string[] => pairsOf(scenarioNamed(name, this.#catalog));

  #due(wanted: readonly string[], coveredBy: (scenario: string) => string[]): string[] {
    const covered = new Set([...this.#covered, ...this.#playing.flatMap(coveredBy)]);
    const tried = this.verdicts.flatMap(({ scenario }) => coveredBy(scenario));
    return wanted.filter((one) => !covered.has(one) && tried.filter((each) => each === one).length < MOST_TRIES);
  }
}
