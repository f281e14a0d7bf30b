export const CONFIG_FORMATS = ['toml', 'yaml', 'json', 'env', 'ini'] as const;
export type ConfigFormat = (typeof CONFIG_FORMATS)[number];

/** The names and list positions that lead to a value. */
export type KeyPath = readonly (string | number)[];

const FORMAT_BY_NAME: readonly (readonly [RegExp, ConfigFormat])[] = [
  [/\.toml$/i, 'toml'],
  [/\.ya?ml$/i, 'yaml'],
  [/\.jsonc?$/i, 'json'],
  [/\.ini$/i, 'ini'],
  [/\.env$|\/\.env\.[^/]+$|^\/etc\/(default|sysconfig)\/[^/]+$/i, 'env'],
];

/** The format that a file's name implies. Null for names such as `.conf` and `.cfg`, which several formats use. */
export function formatOfPath(path: string): ConfigFormat | null {
  return FORMAT_BY_NAME.find(([name]) => name.test(path))?.[1] ?? null;
}

const NAME = String.raw`(?:"[^"\p{Cc}]+"|[^\s."[\]\p{Cc}](?:[^."[\]\p{Cc}]*[^\s."[\]\p{Cc}])?)`;
const SEGMENT = String.raw`${NAME}(?:\[\d{1,6}\])*`;
const KEY = new RegExp(String.raw`^(?:${SEGMENT}|(?:\[\d{1,6}\])+)(?:\.${SEGMENT})*$`, 'u');

/** Parses `p2p.pex`, `peers[0].address`, `[0].enabled` or `labels."example.org/role"`; null if the text is not such a key. */
export function parseKey(text: string): KeyPath | null {
  if (!KEY.test(text)) return null;
  return [...text.matchAll(/"([^"]+)"|\[(\d+)\]|([^."[\]]+)/g)].map(
    ([, quoted, position, bare]) => quoted ?? bare ?? Number(position),
  );
}

/** The inverse of `parseKey`. */
export function keyText(path: KeyPath): string {
  const parts = path.map((part) => {
    if (typeof part === 'number') return `[${part}]`;
    return /[.[\]]|^\s|\s$/.test(part) ? `."${part}"` : `.${part}`;
  });
  return parts.join('').replace(/^\./, '');
}

/** Whether `path` is `parent` or lies below it. */
export function isKeyWithin(path: KeyPath, parent: KeyPath): boolean {
  return parent.length <= path.length && parent.every((part, index) => part === path[index]);
}
