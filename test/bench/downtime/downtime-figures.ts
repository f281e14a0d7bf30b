import { type Figure, median, medianOf, ratiosOf } from '../figures.ts';
import { type Downtimes, PRODUCT } from './measure-downtime.ts';

const GOAL = 1.1;
const SYSTEMD_GOAL = 1;

/**
 * Our downtime divided by that of the one manual method, as the median of the ratios of each round.
 * @param name the figure's name in test/bench/goals.yaml
 */
export function swapFigures(name: string, goal: number, seen: Downtimes): Figure[] {
  const product = seen.get(PRODUCT) ?? [];
  const [rival] = [...seen].filter(([way]) => way !== PRODUCT);
  if (!rival) throw new Error('there is no manual method to compare with');
  const [way, values] = rival;
  const times = { [`${way}_ms`]: Math.round(median(values)), product_ms: Math.round(median(product)) };
  return [{ name, ...medianOf(ratiosOf(product, values)), unit: '×', better: 'lower', goal, ...times }];
}

/**
 * The median of each method, and our ratio to each manual method as the median of the ratios of each round.
 * @param runtime prefix of every figure name
 */
export function downtimeFigures(runtime: string, seen: Downtimes): Figure[] {
  const product = seen.get(PRODUCT) ?? [];
  const goal = runtime === 'systemd' ? SYSTEMD_GOAL : GOAL;
  return [...seen].flatMap(([way, values]): Figure[] => {
    const time: Figure = { name: `${runtime}_downtime_${way}`, ...medianOf(values), unit: 'ms', better: 'lower' };
    if (way === PRODUCT) return [time];
    const name = `${runtime}_downtime_ratio_to_${way}`;
    return [time, { name, ...medianOf(ratiosOf(product, values)), unit: '×', better: 'lower', goal }];
  });
}
