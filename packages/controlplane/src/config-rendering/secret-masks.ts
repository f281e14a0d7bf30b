/** Words that mark a variable or a config key as secret. */
const SECRET_WORDS =
  'pass(?:word|wd|phrase)?|secret|token|private|mnemonic|credential|jwt|api[_-]?key|auth[_-]?key|access[_-]?key|signing[_-]?key';
const SECRET_NAME = new RegExp(SECRET_WORDS, 'i');
/** Matches `rpc_password = "…"`, `"apiToken": "…",` and `PASSWORD=…`: the key and separator, then the value. */
const SECRET_LINE = new RegExp(`^([^:=#]*(?:${SECRET_WORDS})[\\w.\\-]*["']?\\s*[:=]\\s*)(\\S.*?)(\\s*,?\\s*)$`, 'i');
/** `--rpc.password=…` and `--rpc.password …` anywhere in a line. */
const SECRET_FLAG = new RegExp(`(--[\\w.\\-]*(?:${SECRET_WORDS})[\\w.\\-]*[= ])("[^"]*"|'[^']*'|\\S+)`, 'gi');
/** `postgres://name:…@host`. */
const URL_PASSWORD = /(:\/\/[^\s:@/]*:)([^\s@/]+)(@)/g;
const PRIVATE_KEY = /(-----BEGIN [A-Z ]*PRIVATE KEY-----)([\s\S]*?)(-----END [A-Z ]*PRIVATE KEY-----)/g;
/** Empty, boolean and null values are not secret and are useful to see. */
const TELLING = /^["']?(?:true|false|null)?["']?$/i;
const MASK = /<secret\b[^>]*>/;

/** Whether a variable is secret, either because the chain profile lists it or because of its name. */
export function isSecretVariable(name: string, secretVariables: readonly string[]): boolean {
  return secretVariables.includes(name) || SECRET_NAME.test(name);
}

/**
 * The placeholder for a secret value.
 * @param changed whether the value differs from the previous one
 */
export function maskOf(name: string, changed: boolean): string {
  return changed ? `<secret ${name}, new value>` : `<secret ${name}>`;
}

export interface MaskedText {
  readonly text: string;
  /** The values that were masked. */
  readonly values: ReadonlySet<string>;
}

/**
 * Masks secrets that appear literally in a text: values of keys and flags with secret-looking names, passwords in URLs,
 * and private keys.
 * @param earlier the values masked in the previous text, or null if there is none; other values are marked as new
 */
export function maskLiterals(text: string, earlier: ReadonlySet<string> | null): MaskedText {
  const values = new Set<string>();
  const mask = (value: string): string => {
    if (TELLING.test(value) || MASK.test(value)) return value;
    values.add(value);
    return earlier === null || earlier.has(value) ? '<secret>' : '<secret, new value>';
  };
  const between = (_: string, before: string, value: string, after = '') => `${before}${mask(value)}${after}`;
  const lines = text
    .replace(PRIVATE_KEY, between)
    .split('\n')
    .map((line) => line.replace(SECRET_LINE, between).replace(URL_PASSWORD, between))
    .map((line) => line.replace(SECRET_FLAG, (_, flag: string, value: string) => `${flag}${mask(value)}`));
  return { text: lines.join('\n'), values };
}
