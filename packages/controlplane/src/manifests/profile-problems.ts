import type { ChainDuty, ChainProfile, ComponentHealthRules } from '@hoodcloud/contracts/files/chain-profile';
import {
  compileHealthExpression,
  compileNumberExpression,
  type HealthExpression,
  HealthExpressionError,
  metricNameOf,
} from './health-expression.ts';
import { probeValueNames } from './wire-probes.ts';

const EXPRESSIONS = ['healthy_expression', 'synced_expression', 'ready_expression'] as const;

export interface ProfileProblem {
  readonly path: (string | number)[];
  readonly message: string;
}

/** What is wrong with a profile beyond its schema. */
export function profileProblems(profile: ChainProfile): ProfileProblem[] {
  const { health, binaries, duties } = profile;
  const ofBinaries = binaries.flatMap(({ health: own }, index) =>
    own ? healthProblems(own, ['binaries', index, 'health']) : [],
  );
  const probeValues = [health, ...binaries.flatMap((binary) => binary.health ?? [])].flatMap(probeValueNames);
  return [
    ...healthProblems(health, ['health']),
    ...problemAt(['health', 'signing_expression'], expressionProblem(health.signing_expression, probeValues)),
    ...ofBinaries,
    ...dutyProblems(duties, probeValues),
    ...watchProblems(profile),
  ];
}

/** A source that has nothing to follow would look like one that finds no upgrade. */
function watchProblems({ watch, binaries }: ChainProfile): ProfileProblem[] {
  const lacksRepository =
    watch?.releases && binaries.every(({ releases }) => !(releases?.github ?? releases?.versions?.listed_in));
  return [
    ...problemAt(['watch', 'releases'], lacksRepository ? 'requires a binary with releases.github' : null),
    ...(['registry', 'governance'] as const).flatMap((source) => {
      const named = watch?.[source]?.binary;
      const isUnknown = named !== undefined && !binaries.some(({ name }) => name === named);
      return problemAt(['watch', source, 'binary'], isUnknown ? 'is not one of the binaries' : null);
    }),
  ];
}

function problemAt(path: ProfileProblem['path'], message: string | null): ProfileProblem[] {
  return message === null ? [] : [{ path, message }];
}

function healthProblems(rules: ComponentHealthRules, at: ProfileProblem['path']): ProfileProblem[] {
  const values = probeValueNames(rules);
  const { height_metric: height = '', reference } = rules;
  return [
    ...EXPRESSIONS.flatMap((name) => problemAt([...at, name], expressionProblem(rules[name], values))),
    ...problemAt([...at, 'height_metric'], labelProblem([height], values)),
    ...problemAt([...at, 'reference'], reference && height === '' ? 'requires height_metric, to compare with' : null),
  ];
}

function dutyProblems(duties: ChainProfile['duties'], probeValues: readonly string[]): ProfileProblem[] {
  return duties.flatMap((duty, index) => {
    const at = (field: string, message: string | null) => problemAt(['duties', index, field], message);
    const twice = duties.findIndex(({ name }) => name === duty.name) < index;
    return [
      ...at('name', twice ? `is the name of another duty: names must be unique` : null),
      ...at('free_expression', expressionProblem(duty.free_expression, probeValues)),
      ...at(
        'wait_seconds_expression',
        expressionProblem(duty.wait_seconds_expression, probeValues, compileNumberExpression),
      ),
      ...at(duty.beacon ? 'beacon' : 'ask', secondHostCheck(duties.slice(0, index), duty)),
    ];
  });
}

/** Allows one check on the host per component. The stop must follow it immediately, or its result would be stale. */
function secondHostCheck(before: ChainProfile['duties'], duty: ChainDuty): string | null {
  const check = duty.ask ?? duty.beacon;
  if (!check) return null;
  const same = before.find(({ ask, beacon }) => {
    const other = ask ?? beacon;
    return other && meet(other.binaries, check.binaries);
  });
  return same ? `covers a component that ${same.name} already checks: combine both checks in one command` : null;
}

/** Whether two lists of binaries overlap. An omitted list means all binaries. */
function meet(some: readonly string[] | undefined, others: readonly string[] | undefined): boolean {
  return !some || !others || some.some((name) => others.includes(name));
}

function expressionProblem(
  text: string | undefined,
  probeValues: readonly string[],
  compile: (text: string) => Omit<HealthExpression, 'evaluate'> = compileHealthExpression,
): string | null {
  if (text === undefined) return null;
  try {
    const { selectors, nonNumeric } = compile(text);
    // CEL finds a number unequal to `false` without an error, so this mistake would otherwise go unnoticed.
    const misused = nonNumeric.find((name) => probeValues.includes(name));
    if (misused === undefined) return labelProblem(selectors, probeValues);
    return `metrics.${misused} is a number, where true is 1 and false is 0: write, for example, metrics.${misused} == 0`;
  } catch (error) {
    if (error instanceof HealthExpressionError) return error.message;
    throw error;
  }
}

function labelProblem(selectors: readonly string[], probeValues: readonly string[]): string | null {
  const labelled = selectors.find((one) => one.includes('{') && probeValues.includes(metricNameOf(one)));
  return labelled === undefined ? null : `${labelled} selects by labels, but the value of a probe has none`;
}
