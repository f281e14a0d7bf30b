/** Unit → the unit that is shown from a value upwards, how many make one of it, and that value. */
const LARGER: Readonly<Record<string, readonly [unit: string, divisor: number, from: number]>> = {
  ms: ['s', 1000, 1000],
  s: ['min', 60, 1000],
  min: ['h', 60, 120],
  bytes: ['MB', 1e6, 1e6],
  MB: ['GB', 1000, 1000],
  '% of a core': ['cores', 100, 100],
};
const UNIT_NAMES: Readonly<Record<string, string>> = { ratio: '×', '1/s': 'per second' };
/** Saved results have no more. */
const MOST_DIGITS = 5;

/**
 * A value with its unit. It has two significant digits, and more where it would otherwise seem to equal its goal or to
 * lie on the other side of it. The same holds for a ratio and 1.
 */
export function quantity(value: number, unit: string, goal?: number): string {
  const larger = LARGER[unit];
  if (larger && value >= larger[2]) return quantity(value / larger[1], larger[0], goal && goal / larger[1]);
  const name = UNIT_NAMES[unit] ?? unit;
  if (value === 0 || name.startsWith('of ')) return `${value} ${name}`.trim();
  const marks = [...(goal === undefined ? [] : [goal]), ...(name === '×' ? [1] : [])];
  const misleads = (shown: number): boolean =>
    marks.some((mark) => Math.sign(shown - mark) !== Math.sign(value - mark));
  let digits = 2;
  while (digits < MOST_DIGITS && misleads(Number(value.toPrecision(digits)))) digits += 1;
  const number = value.toLocaleString('en-US', { minimumSignificantDigits: digits, maximumSignificantDigits: digits });
  return `${number} ${name}`.trim();
}
