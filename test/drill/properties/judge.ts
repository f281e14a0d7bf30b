import type { History } from '../history/history.ts';
import { Instant } from './instant.ts';
import type { Property, Rule } from './rule.ts';
import { aWayOut, forksAreCrossed, noHarm, nothingLost, oneSigner } from './safety.ts';
import { truePages } from './true-pages.ts';
import { trueWords } from './true-words.ts';

export const PROPERTIES: Readonly<Record<string, Property>> = {
  'One signer': oneSigner,
  'Nothing lost': nothingLost,
  'No harm': noHarm,
  'Forks are crossed': forksAreCrossed,
  'True words': trueWords,
  'True pages': truePages,
  'A way out': aWayOut,
};

/** With a longer gap between samples, the machine was too busy for the properties' times to mean anything. */
const LONGEST_GAP_SECONDS = 20;

export interface Violation {
  readonly property: string;
  readonly fault: string;
  readonly subject: string;
  readonly text: string;
  readonly since: number;
  readonly at: number;
}

export interface Judgement {
  /** The first of each fault and subject, in the order of their times. */
  readonly violations: readonly Violation[];
  /** Something is wrong at the last sample, but not yet for long enough. */
  readonly isOpen: boolean;
  /** Why the run does not count. */
  readonly spoiled: string | undefined;
}

/** A rule, and what it has found so far. */
interface Findings {
  readonly property: string;
  readonly fault: string;
  readonly rule: Rule;
  readonly reported: Set<string>;
  /** Since when, by subject. */
  lasting: ReadonlyMap<string, number>;
}

/** Follows a history as it grows. It reads each sample once, because the observer cannot look while it works. */
export class Judge {
  readonly #history: History;
  readonly #violations: Violation[] = [];
  readonly #findings: Findings[] = Object.entries(PROPERTIES).flatMap(([property, rules]) =>
    Object.entries(rules).map(([fault, rule]) => ({ property, fault, rule, reported: new Set(), lasting: new Map() })),
  );
  #read = 0;
  #last: Instant | undefined;
  #spoiled: string | undefined;

  constructor(history: History) {
    this.#history = history;
  }

  judgement(): Judgement {
    for (const sample of this.#history.samples.slice(this.#read)) {
      this.#last = new Instant(this.#history, sample, this.#last);
      this.#spoiled ??= whySpoiled(this.#last);
      for (const findings of this.#findings) this.#apply(findings, this.#last);
      this.#read += 1;
    }
    return {
      violations: [...this.#violations],
      isOpen: this.#findings.some(({ lasting, reported }) => [...lasting.keys()].some((one) => !reported.has(one))),
      spoiled: this.#history.spoiled ?? this.#spoiled,
    };
  }

  #apply(findings: Findings, now: Instant): void {
    const { property, fault, rule, reported, lasting } = findings;
    const [{ at }, found] = [now.sample, rule.find(now)];
    if (found === null) return;
    findings.lasting = new Map(found.map(([subject]) => [subject, lasting.get(subject) ?? at]));
    for (const [subject, text] of found) {
      const since = lasting.get(subject) ?? at;
      if (at - since < rule.seconds || reported.has(subject)) continue;
      reported.add(subject);
      this.#violations.push({ property, fault, subject, text, since, at });
    }
  }
}

export function judge(history: History): Judgement {
  return new Judge(history).judgement();
}

function whySpoiled(now: Instant): string | undefined {
  const { at } = now.sample;
  if (at - (now.previous?.sample.at ?? at) > LONGEST_GAP_SECONDS) return 'the observer did not get to look';
  const isHalted = at - (now.troubles.get('chain')?.since ?? at) > 60;
  return isHalted && !now.is('impaired', 'chain', 60) ? 'the chain halted by itself' : undefined;
}
