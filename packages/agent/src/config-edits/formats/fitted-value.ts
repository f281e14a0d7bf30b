import type { ConfigFormat } from '@hoodcloud/domain/config/config-key';
import { ConfigSyntaxError, type ConfigValue, isList, isMap, numberFrom, Verbatim, valueAt } from './config-syntax.ts';

/** Where a value is written. */
interface Place {
  readonly format: ConfigFormat;
  /** The content of the file. */
  readonly data: ConfigValue;
  readonly file: string;
}

type Optional = ConfigValue | undefined;

const INTEGER = /^(?:0|-?[1-9]\d*)$/;
const FLOAT = /^[+-]?[\d_]+(?=[.e])(?:\.[\d_]+)?(?:e[+-]?\d+)?$/i;
const JSON_NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[+-]?\d+)?$/i;
const HEX_TEXT = /^0x[\da-f]{17,}$/i;
const DATE = /^\d{4}-\d\d-\d\d(?:[T ][\d:.]+(?:Z|[+-][\d:]+)?)?$/;
const SWITCHES = [
  ['1', '0'],
  ['true', 'false'],
  ['True', 'False'],
  ['yes', 'no'],
  ['on', 'off'],
] as const;
const BITCOIN_FILE = /(?:coin|cash|dash|elements)[^/]*\.conf$/i;
const BITCOIN_KEYS = ['txindex', 'dbcache', 'rpcauth', 'rpcallowip', 'rpcpassword', 'disablewallet'];

/**
 * A manifest's value as it must be written for the client to read what the operator typed.
 * @param typed the value with its scalars as the manifest spells them
 * @param old what it replaces, which shows the type that the client expects
 * @throws ConfigSyntaxError if the client would read something else
 */
export function fittedValue(place: Place, value: ConfigValue, typed: Optional, old: Optional): ConfigValue {
  const inner = (item: ConfigValue, part: string | number): ConfigValue =>
    fittedValue(place, item, valueAt(typed, [part]), valueAt(old, [part]) ?? valueAt(old, [0]));
  if (isList(value)) return value.map(inner);
  if (isMap(value)) return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, inner(item, name)]));
  if (typeof value === 'object') return value;
  const source = typeof typed === 'string' ? typed : String(value);
  const { format } = place;
  if (format === 'env') return source;
  if (format === 'ini')
    return typeof value === 'boolean' ? iniSwitch(place, value, source, old) : iniText(place, source);
  if (typeof value === 'number') return fittedNumber(format, value, source, old);
  const unquoted = format === 'toml' ? DATE : HEX_TEXT;
  return old instanceof Verbatim && unquoted.test(old.source) && unquoted.test(source) ? new Verbatim(source) : value;
}

function fittedNumber(format: ConfigFormat, value: number, source: string, old: Optional): ConfigValue {
  const before = old instanceof Verbatim ? old.source : typeof old === 'number' ? String(old) : '';
  if (INTEGER.test(source)) {
    // A strict client, such as geth, refuses an integer where it expects a float.
    if (!FLOAT.test(before)) return value;
    return numberFrom(Number(before) === value ? before : `${source}.0`);
  }
  if (typeof old === 'string') return source;
  if (INTEGER.test(before) && /^[\d.]+e/i.test(source) && Number.isSafeInteger(value)) return value;
  return spelledNumber(format, value, source, before !== '');
}

/** YAML has more spellings than TOML and JSON. */
function spelledNumber(format: ConfigFormat, value: number, source: string, replacesNumber: boolean): ConfigValue {
  const hasRadix = /^0[xo]/.test(source);
  if (format === 'yaml' || (format === 'toml' && hasRadix)) return numberFrom(source);
  if (hasRadix && replacesNumber) return value;
  const completed = source
    .replace(/^\+/, '')
    .replace(/(?<!\d)\./, '0.')
    .replace(/\.(?!\d)/, '.0');
  if (JSON_NUMBER.test(completed)) return numberFrom(completed);
  throw new ConfigSyntaxError(
    `${format.toUpperCase()} has no such number: quote it if it is text, or else write it in decimal without leading zeros`,
  );
}

/** Bitcoin Core and its descendants read a switch as a number, so that every word means off. */
function isBitcoinFile({ file, data }: Place): boolean {
  return BITCOIN_FILE.test(file) || BITCOIN_KEYS.some((key) => valueAt(data, [key]) !== undefined);
}

function iniSwitch(place: Place, isOn: boolean, source: string, old: Optional): string {
  const side = isOn ? 0 : 1;
  const digit = SWITCHES[0][side];
  if (isBitcoinFile(place)) return digit;
  const own = SWITCHES.find((pair) => pair.some((word) => word === old));
  if (own !== undefined) return own[side];
  const values = Object.values(isMap(place.data) ? place.data : {});
  const uses = (pair: readonly string[]): boolean => pair.some((word) => values.includes(word));
  // An unknown .conf file may be a descendant's, and the other clients with such files read digits too.
  return place.file.endsWith('.conf') && (uses(SWITCHES[0]) || !uses(SWITCHES[1])) ? digit : source;
}

function iniText(place: Place, text: string): string {
  if (!isBitcoinFile(place)) return text;
  if (/^(?:true|yes|on)$/i.test(text)) throw new ConfigSyntaxError('the client reads that word as off: write 1');
  if (text.includes('#')) throw new ConfigSyntaxError('the client reads # as the start of a comment');
  return text;
}
