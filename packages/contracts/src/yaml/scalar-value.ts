import { DURATION_UNITS_MS, parseDuration } from '@hoodcloud/domain/time/duration-text';
import type { Scalar } from 'yaml';
import { type Expected, expectedOfScalar, expectsOnly } from './expected-kinds.ts';
import { keepsSpelling, TypedScalar } from './typed-scalar.ts';

const UNIT_OF_FIELD: Readonly<Record<string, number>> = {
  ms: DURATION_UNITS_MS.ms,
  seconds: DURATION_UNITS_MS.s,
  minutes: DURATION_UNITS_MS.m,
  hours: DURATION_UNITS_MS.h,
  days: DURATION_UNITS_MS.d,
};

const DECIMAL = /^-?(?:0|[1-9]\d{0,14})(?:\.\d+)?$/;
/** Longer than 64 bits, so an address, a key or a hash. */
const HEX_TEXT = /^0x[\da-f]{17,}$/i;
const BOOLEAN = /^(?:(true|yes|on)|false|no|off)$/i;

/**
 * A scalar as its author meant it. Where text is expected it keeps what was typed, so that `1.10` is not 1.1 and an
 * address such as `0x11…` is not a number. Where only a number or a boolean fits, the quotes that templating tools add
 * and YAML 1.1's `yes` and `no` are understood. A field that is named after a unit of time also takes `30s` or `2m`.
 */
export function scalarValue({ value, source }: Scalar, expected: Expected, field: string): unknown {
  // An explicit `null` or `~` says "no value", and is left for the schema to accept or refuse.
  if (value === null) return source === '' && expectsOnly(expected, 'string') ? source : null;
  const scalar = expectedOfScalar(expected);
  if (typeof value !== 'string')
    return expectsOnly(scalar, 'string') ? source : looseValue(value, source ?? '', scalar);
  if (expectsOnly(scalar, 'number')) return numberIn(value, field) ?? value;
  const word = expectsOnly(scalar, 'boolean') ? BOOLEAN.exec(value) : null;
  return word === null ? value : word[1] !== undefined;
}

/** A number or a boolean in a field that takes several types. */
function looseValue(value: unknown, source: string, expected: Expected): unknown {
  if ((typeof value !== 'number' && typeof value !== 'boolean') || String(value) === source) return value;
  const takes = (wanted: string): boolean => expected.some(({ type }) => type === wanted);
  if ((takes('unknown') || takes('string')) && HEX_TEXT.test(source)) return source;
  if (!expected.some(keepsSpelling)) return value;
  if (takes('unknown')) return new TypedScalar(value, source);
  return typeof value === 'number' ? source : value;
}

function numberIn(text: string, field: string): number | null {
  if (DECIMAL.test(text)) return Number(text);
  const unitMs = UNIT_OF_FIELD[/_(ms|seconds|minutes|hours|days)$/.exec(field)?.[1] ?? ''];
  if (unitMs === undefined) return null;
  const ms = parseDuration(text);
  return ms === null ? null : ms / unitMs;
}
