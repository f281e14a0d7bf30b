/** An upgrade that the old binary cannot pass. */
export interface Fork {
  /** The height as announced. Depending on the client, the old binary's last block is this one or the one before. */
  readonly height: number;
  /** The name of the governance plan; null for a halt height, which operators set in the node's config. */
  readonly plan: string | null;
}

/** For example `plan "v19" at height 100` or `halt height 100`. */
export function forkText({ height, plan }: Fork): string {
  return plan === null ? `halt height ${height}` : `plan "${plan}" at height ${height}`;
}

/** Whether a config file sets this halt height, in TOML, YAML, an environment file or a command line. */
export function setsHaltHeight(config: string, height: number): boolean {
  const setting = new RegExp(`halt[-_]height["']?[ \\t]*[=: ][ \\t]*["']?${height}(?!\\d)`, 'i');
  return config.split('\n').some((line) => setting.test(line.split('#')[0] ?? ''));
}
