import type { ConfigFormat } from '@hoodcloud/domain/config/config-key';
import { ConfigSyntaxError } from './config-syntax.ts';

/** A config is edited in memory while the node is down. */
export const MAX_EDITED_BYTES = 4 * 2 ** 20;
export const TOO_LARGE = `it is larger than the limit of ${MAX_EDITED_BYTES / 2 ** 20} MiB`;
export const MAX_YAML_TOKENS = 500_000;
const MAX_DEPTH = 64;
const MAX_ITEMS = 100_000;

/** What may start an item. Counted before parsing, because a parser needs a kilobyte or two for each. */
const ITEM_STARTS: Readonly<Record<ConfigFormat, RegExp>> = {
  toml: /,\r?\n|[\n,[{.]/g,
  json: /[,[{]/g,
  yaml: /\n/g,
  env: /\n/g,
  ini: /\n/g,
};

/** @throws ConfigSyntaxError */
export function requireFewItems(text: string, format: ConfigFormat): void {
  let count = 0;
  for (const _ of text.matchAll(ITEM_STARTS[format])) {
    if (++count > MAX_ITEMS) throw new ConfigSyntaxError(`it has more than ${MAX_ITEMS} lines or items`);
  }
}

/** @throws ConfigSyntaxError */
export function requireShallow(depth: number): void {
  if (depth > MAX_DEPTH) throw new ConfigSyntaxError(`it is nested more than ${MAX_DEPTH} levels deep`);
}
