import type { History } from '../history/history.ts';
import { instantsOf } from './instant.ts';
import type { Property } from './rule.ts';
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

export function judge(history: History): Judgement {
  const instants = instantsOf(history);
  const violations: Violation[] = [];
  let isOpen = false;
  for (const [property, rules] of Object.entries(PROPERTIES)) {
    for (const [fault, { seconds, find }] of Object.entries(rules)) {
      const reported = new Set<string>();
      let lasting = new Map<string, number>();
      for (const now of instants) {
        const [{ at }, findings] = [now.sample, find(now)];
        if (findings === null) continue;
        lasting = new Map(findings.map(([subject]) => [subject, lasting.get(subject) ?? at]));
        for (const [subject, text] of findings) {
          const since = lasting.get(subject) ?? at;
          if (at - since < seconds || reported.has(subject)) continue;
          reported.add(subject);
          violations.push({ property, fault, subject, text, since, at });
        }
      }
      isOpen ||= [...lasting.keys()].some((subject) => !reported.has(subject));
    }
  }
  const gap = instants.find(({ sample, previous }) => previous && sample.at - previous.sample.at > LONGEST_GAP_SECONDS);
  const halt = instants.find(
    (now) =>
      now.sample.at - (now.troubles.get('chain')?.since ?? now.sample.at) > 60 && !now.is('impaired', 'chain', 60),
  );
  const spoiled =
    history.spoiled ?? (gap && 'the observer did not get to look') ?? (halt && 'the chain halted by itself');
  return { violations: violations.sort((one, other) => one.at - other.at), isOpen, spoiled };
}
