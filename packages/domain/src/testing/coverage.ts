import { NODE_UPGRADE_TRANSITIONS } from '../state/node-upgrade-status.ts';
import { ROLLOUT_TRANSITIONS } from '../state/rollout-status.ts';
import { INVARIANTS, type InvariantName } from './invariant-names.ts';

/** A violated invariant. The message has its description and what was observed. */
export class InvariantViolation extends Error {
  override readonly name = 'InvariantViolation';
  readonly invariant: InvariantName;

  constructor(invariant: InvariantName, seen: string) {
    super(`${invariant}: ${INVARIANTS[invariant]} Seen: ${seen}`);
    this.invariant = invariant;
  }
}

/**
 * For tests: what a walk or a simulation has reached, so that a pass is meaningful. Counts how often each invariant's
 * precondition held, each edge of the two state machines was taken and each decision was made.
 */
export class Coverage {
  readonly invariants = new Map<InvariantName, number>();
  readonly edges = new Map<string, number>();
  readonly answers = new Map<string, number>();

  /** Counts the invariant as reached. @throws {InvariantViolation} when it doesn't hold */
  hold(invariant: InvariantName, holds: boolean, seen: () => string): void {
    this.invariants.set(invariant, (this.invariants.get(invariant) ?? 0) + 1);
    if (!holds) throw new InvariantViolation(invariant, seen());
  }

  edge(machine: string, from: string, to: string): void {
    const key = `${machine}: ${from} -> ${to}`;
    this.edges.set(key, (this.edges.get(key) ?? 0) + 1);
  }

  answer(key: string): void {
    this.answers.set(key, (this.answers.get(key) ?? 0) + 1);
  }

  /** Invariants and edges that were never reached, and so never tested. */
  unreached(): string[] {
    const names = (Object.keys(INVARIANTS) as InvariantName[]).filter((name) => !this.invariants.has(name));
    return [...names, ...ALL_EDGES.filter((edge) => !this.edges.has(edge))];
  }

  /** Every counter by its name, the rarest first. */
  counters(): [name: string, count: number][] {
    const all: [string, number][] = [...this.invariants, ...this.edges, ...this.answers];
    return all.sort(([, a], [, b]) => a - b);
  }

  /** The counters as readable lines. */
  lines(): string[] {
    return this.counters().map(([name, count]) => `${String(count).padStart(10)}  ${name}`);
  }
}

const edgesOf = (machine: string, table: Readonly<Record<string, readonly string[]>>) =>
  Object.entries(table).flatMap(([from, to]) => to.map((one) => `${machine}: ${from} -> ${one}`));

/** Every edge that both tables have, as `Coverage.edge` names them. */
const ALL_EDGES: readonly string[] = [
  ...edgesOf('rollout', ROLLOUT_TRANSITIONS),
  // A rollback that the agent finishes late, or that is run on the host, is recorded outside the rollout's decisions.
  ...edgesOf('node', NODE_UPGRADE_TRANSITIONS).filter((edge) => !/(failed|succeeded) -> rolled_back/.test(edge)),
];
