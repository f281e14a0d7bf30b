import { readFileSync } from 'node:fs';
import { decodeText } from '@hoodcloud/contracts/common/decode-text';
import { FileFormatError, parseYamlFile } from '@hoodcloud/contracts/files/yaml-file';
import { z } from 'zod';
import { ConfigError } from './config.ts';
import { SECRETS, SETTINGS } from './config-schema.ts';

type Values = Record<string, string>;

/** Names the configuration file when `--config` is not given. */
export const CONFIG_FILE_VARIABLE = 'HOODCLOUD_CONFIG';

const fileOf = (secret: string) => `${secret}_FILE`;

/** A YAML scalar as it was typed, or a list in place of a comma-separated string. */
const value = z
  .union([z.string(), z.array(z.string())], {
    error: 'must be a string, a number, a boolean or a list of strings',
  })
  .transform((it) => (Array.isArray(it) ? it.join(',') : it))
  .optional();
const names = [...Object.keys(SETTINGS.shape), ...SECRETS.map(fileOf)];
const fileSchema = z.preprocess(
  (content) => content ?? {}, // nothing but comments
  z.strictObject(Object.fromEntries(names.map((name) => [name, value]))),
);

/**
 * Merges the settings file and the environment, which takes precedence, and reads the secrets named by `NAME_FILE`.
 * @param file the value of `--config`; defaults to HOODCLOUD_CONFIG
 * @returns the settings by name, for `readConfig`
 * @throws ConfigError for an unreadable file, an unknown name in the file, or a secret that is set twice
 */
export function settingsFrom(env: NodeJS.ProcessEnv, file?: string): Values {
  const named = file ?? (env[CONFIG_FILE_VARIABLE] || undefined);
  const ofFile = named === undefined ? {} : secretsRead(readSettingsFile(named), named);
  const ofEnvironment = secretsRead(
    Object.fromEntries(Object.entries(env).filter((entry): entry is [string, string] => Boolean(entry[1]))),
    'the environment',
  );
  return { ...ofFile, ...ofEnvironment };
}

function readSettingsFile(file: string): Values {
  try {
    const parsed = parseYamlFile(file, contentOf(file, 'the configuration file'), fileSchema);
    const given = Object.entries(parsed).filter((entry): entry is [string, string] => entry[1] !== undefined);
    return Object.fromEntries(given);
  } catch (error) {
    if (error instanceof FileFormatError) throw new ConfigError(error.problems);
    throw error;
  }
}

/** @throws ConfigError when one source gives a secret both ways, or its file can't be read */
function secretsRead(values: Values, source: string): Values {
  const read = { ...values };
  for (const secret of SECRETS) {
    const file = read[fileOf(secret)];
    if (file === undefined) continue;
    if (read[secret] !== undefined) {
      throw new ConfigError([`${source} sets both ${secret} and ${fileOf(secret)}: remove one of them`]);
    }
    delete read[fileOf(secret)];
    read[secret] = secretIn(file, secret);
  }
  return read;
}

function secretIn(file: string, secret: (typeof SECRETS)[number]): string {
  const text = decodeText(contentOf(file, fileOf(secret)));
  // Postgres takes the same file with its spaces, and needs no password where it trusts the client.
  if (secret === 'HOODCLOUD_DATABASE_PASSWORD') return text.replace(/\r?\n\s*$/, '');
  // An empty value means "not set", which would silently turn off encryption or events.
  if (text.trim() === '') throw new ConfigError([`${fileOf(secret)}: ${file} is empty`]);
  const isList = secret === 'HOODCLOUD_PAYLOAD_KEYS' || secret === 'HOODCLOUD_NATS_URL';
  return isList ? text.trim().replaceAll(/,?\s*\n\s*/g, ',') : text.trim();
}

function contentOf(file: string, what: string): Buffer {
  try {
    return readFileSync(file);
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    throw new ConfigError([`${what}: ${file} can't be read (${why})`]);
  }
}
