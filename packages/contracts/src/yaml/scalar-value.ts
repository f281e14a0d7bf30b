import { DURATION_UNITS_MS, parseDuration } from '@hoodcloud/domain/time/duration-text';
import type { Scalar } from 'yaml';
import { type Expected, expectsOnly } from './expected-kinds.ts';

const UNIT_OF_FIELD: Readonly<Record<string, number>> = {
  ms: DURATION_UNITS_MS.ms,
  seconds: DURATION_UNITS_MS.s,
  minutes: DURATION_UNITS_MS.m,
  hours: DURATION_UNITS_MS.h,
  days: DURATION_UNITS_MS.d,
};

/**
 * A scalar as its author meant it. Where text is expected it keeps what was typed, so that `1.10` is not 1.1 and an
 * address such as `0x11…` is not a number. A field that is named after a unit of time also takes `30s` or `2m`.
 */
export function scalarValue({ value, source }: Scalar, expected: Expected, field: string): unknown {
  // An explicit `null` or `~` says "no value", and is left for the schema to accept or refuse.
  const isText = value === null ? source === '' : typeof value !== 'string';
  if (isText && expectsOnly(expected, 'string')) return source;
  const unitMs = UNIT_OF_FIELD[/_(ms|seconds|minutes|hours|days)$/.exec(field)?.[1] ?? ''];
  if (typeof value !== 'string' || unitMs === undefined || !expectsOnly(expected, 'number')) return value;
  const ms = parseDuration(value);
  return ms === null ? value : ms / unitMs;
}
