import { MAX_YAML_BYTES } from '../common/file-limits.ts';

/** Set far above real use. Past a limit, a file is refused before it costs much time or memory. */
export const YAML_LIMITS = {
  bytes: MAX_YAML_BYTES,
  /** Words, punctuation and spaces. A list of 100,000 node IDs has about 600,000. */
  tokens: 1_000_000,
  depth: 64,
  aliasedValues: 100_000,
} as const;

/** Something in a YAML text that cannot be read. */
export class YamlProblem extends Error {
  /** Index into the text. */
  readonly offset: number;

  constructor(at: number | { readonly range: readonly [number, ...number[]] }, message: string) {
    super(message);
    this.name = 'YamlProblem';
    this.offset = typeof at === 'number' ? at : at.range[0];
  }
}
