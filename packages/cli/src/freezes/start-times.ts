import type ICAL from 'ical.js';

/** How many candidate times one rule may examine, whether they match or not. */
export const MAX_RULE_STEPS = 20_000;

/** The same for all rules of a calendar together. */
const MAX_CALENDAR_STEPS = 50_000;

/** The candidate times that a calendar's rules have examined so far. */
export interface StepCount {
  steps: number;
}

/** Ends the library's search for the next match, which has no limit of its own. */
class SearchEnded extends Error {}

/**
 * The original start times of a repeating event, from its rules and listed dates, before exclusions.
 * @param isTooLate rules are expanded until this holds
 * @throws Error for a rule that is too dense, or that gives no date at all
 */
export function startTimes(event: ICAL.Event, isTooLate: (time: ICAL.Time) => boolean, total: StepCount): ICAL.Time[] {
  const rules = event.component.getAllProperties('rrule').map((property) => property.getFirstValue() as ICAL.Recur);
  const ruled =
    rules.length === 0 ? [event.startDate] : rules.flatMap((rule) => timesOfRule(event, rule, isTooLate, total));
  return [...ruled, ...listedTimes(event.component, 'rdate')];
}

/** The values of every RDATE or EXDATE line. */
export function listedTimes(event: ICAL.Component, name: 'rdate' | 'exdate'): ICAL.Time[] {
  return event.getAllProperties(name).flatMap((property) => property.getValues() as ICAL.Time[]);
}

function timesOfRule(
  event: ICAL.Event,
  rule: ICAL.Recur,
  isTooLate: (time: ICAL.Time) => boolean,
  total: StepCount,
): ICAL.Time[] {
  const iterator = rule.iterator(event.startDate);
  const check = iterator.check_contracting_rules.bind(iterator);
  const matches = () => {
    // The library computes the week of every candidate, which is most of its work, although only BYWEEKNO reads it.
    if (rule.parts.BYWEEKNO === undefined) iterator.last.weekNumber = () => 0;
    return check();
  };
  const times: ICAL.Time[] = [];
  let steps = 0;
  iterator.check_contracting_rules = () => {
    if (++steps > MAX_RULE_STEPS) throw new Error(tooManySteps(event, times));
    if (++total.steps > MAX_CALENDAR_STEPS) {
      throw new Error(`its events repeat more than ${MAX_CALENDAR_STEPS} times together: remove old ones, or end them`);
    }
    // A rule without a match so far is followed further, to tell "later" from "never".
    if (times.length > 0 && isTooLate(iterator.last)) throw new SearchEnded();
    return matches();
  };
  try {
    for (let time = iterator.next(); time && !isTooLate(time); time = iterator.next()) {
      // The library gives the start without checking it, although it need not match the rule.
      if (steps > 0 || matches()) times.push(time.clone());
    }
  } catch (error) {
    if (!(error instanceof SearchEnded)) throw error;
  }
  return times;
}

function tooManySteps({ uid }: ICAL.Event, found: readonly ICAL.Time[]): string {
  return found.length === 0
    ? `the rule of event ${uid} gives no date: check its BYMONTH and BYMONTHDAY`
    : `event ${uid} repeats more than ${MAX_RULE_STEPS} times: limit its rule with UNTIL or COUNT`;
}
