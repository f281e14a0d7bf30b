import type { NodeTruth } from '../history/history.ts';
import type { Instant } from './instant.ts';

/** What is wrong with a subject, such as a node, at one instant. */
export type Finding = readonly [subject: string, text: string];

/** One way to break a property. */
export interface Rule {
  /** How long a finding must last to be a violation. */
  readonly seconds: number;
  /** Null if it cannot be told at this instant, which neither continues nor ends a finding. */
  find(now: Instant): readonly Finding[] | null;
}

/** Its rules, by the name of the fault. */
export type Property = Readonly<Record<string, Rule>>;

/** The time in which the product must have seen a change. */
export const NOTICE_SECONDS = 60;
/** The time in which it must have acted, and a node must have come back. */
export const RECOVERY_SECONDS = 90;
export const PAGE_SECONDS = 120;

/** @param wrong what is wrong with the node, as the rest of a sentence that begins with its name */
export function forEachNode(
  seconds: number,
  wrong: (now: Instant, name: string, node: NodeTruth) => string | false | null | undefined,
): Rule {
  const find = (now: Instant): Finding[] =>
    Object.entries(now.sample.nodes).flatMap(([name, node]): Finding[] => {
      const text = wrong(now, name, node);
      return text ? [[name, `${name} ${text}`]] : [];
    });
  return { seconds, find };
}

/** A request that fails now and then must not hide a lasting falsehood. An outage starts the time again. */
export function whileHeard({ seconds, find }: Rule): Rule {
  return { seconds, find: (now) => (now.is('blind') ? [] : now.sample.said && find(now)) };
}
