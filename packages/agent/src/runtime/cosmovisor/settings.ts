import { resolve } from 'node:path';
import { getStaticTOMLValue, ParseError, parseTOML } from 'toml-eslint-parser';
import { commandLineOf, readProcess } from '../../host/process-table.ts';
import { readTextIfThere } from '../../host/read-if-there.ts';

const OPTION = '--cosmovisor-config';
const UNIT_MS: Readonly<Record<string, number>> = {
  ns: 1e-6,
  us: 1e-3,
  µs: 1e-3,
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
};

type Variables = Readonly<Record<string, string>>;

/** What Cosmovisor's configuration means for a fork. */
export interface CosmovisorSettings {
  readonly keepsCase: boolean;
  /** How long the old binary may still run after the halt: the poll interval and the grace period. */
  readonly delayMs: number;
  readonly preUpgradeRetries: number;
  readonly hasCustomScript: boolean;
  readonly copiesData: boolean;
}

/** Takes the option that names a config file out of Cosmovisor's arguments. Without it, Cosmovisor reads no file. */
export function splitConfigOption(args: readonly string[]): { file: string | null; rest: string[] } {
  const words = args.flatMap((word) =>
    word.startsWith(`${OPTION}=`) ? [OPTION, word.slice(OPTION.length + 1)] : word,
  );
  const at = words.indexOf(OPTION);
  return at < 0 ? { file: null, rest: words } : { file: words[at + 1] ?? null, rest: words.toSpliced(at, 2) };
}

/** The settings by the names of their variables. Beside a config file, a variable only overrides a key of that file. */
export function variablesInForce(env: Variables, config: string | null): Variables {
  if (config === null) return env;
  try {
    const entries = Object.entries(getStaticTOMLValue(parseTOML(config)));
    return Object.fromEntries(
      entries.map(([key, value]) => [key.toUpperCase(), env[key.toUpperCase()] || String(value)]),
    );
  } catch (error) {
    if (error instanceof ParseError) return env; // it was damaged after Cosmovisor had read it
    throw error;
  }
}

export function settingsOf(variables: Variables): CosmovisorSettings {
  const isTrue = (name: string): boolean => /^(1|t|true)$/i.test(variables[name] ?? '');
  return {
    keepsCase: isTrue('COSMOVISOR_DISABLE_RECASE'),
    delayMs: durationMs(variables.DAEMON_POLL_INTERVAL) + durationMs(variables.DAEMON_SHUTDOWN_GRACE),
    preUpgradeRetries: Number(variables.DAEMON_PREUPGRADE_MAX_RETRIES) || 0,
    hasCustomScript: Boolean(variables.COSMOVISOR_CUSTOM_PREUPGRADE),
    copiesData: !isTrue('UNSAFE_SKIP_BACKUP'),
  };
}

/** @param pid Cosmovisor or the node that it started; null if neither runs, which gives the defaults */
export async function readSettings(pid: number | null): Promise<CosmovisorSettings> {
  if (pid === null) return settingsOf({});
  // The process may exit at any moment, and an agent that is not root may not read it.
  const read = (path: string): Promise<string | null> => readTextIfThere(path).catch(() => null);
  const pairs = ((await read(`/proc/${pid}/environ`)) ?? '').split('\0').map((pair) => pair.split(/=(.*)/s));
  const env: Variables = Object.fromEntries(pairs);
  const [file] = [pid, (await readProcess(pid))?.parentPid ?? pid].flatMap(
    (one) => splitConfigOption((commandLineOf(one) ?? '').split('\0')).file ?? [],
  );
  const config = file === undefined ? null : await read(resolve(env.PWD ?? `/proc/${pid}/cwd`, file));
  return settingsOf(variablesInForce(env, config));
}

/** A Go duration such as `1m30s`, or nanoseconds as `cosmovisor init` writes them. */
function durationMs(text = ''): number {
  if (/^\d+$/.test(text)) return Number(text) / 1e6;
  const parts = [...text.slice(0, 100).matchAll(/(\d*\.?\d+)(ns|us|µs|ms|s|m|h)/g)];
  return parts.reduce((sum, [, amount, unit = '']) => sum + Number(amount) * (UNIT_MS[unit] ?? 0), 0);
}
