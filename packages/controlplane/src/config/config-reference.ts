import type { z } from 'zod';
import type { Config } from './config.ts';
import { DEV_SETTINGS, SECRETS, SETTINGS } from './config-schema.ts';

const HEAD = `<!-- Written by \`npm run generate\` from packages/controlplane/src/config/config-schema.ts; do not edit. -->
# Configuration of the control plane

Settings have the same names in the environment and in a YAML file. Pass the file with \`hoodcloud --config FILE\` or \`HOODCLOUD_CONFIG\`.
Environment variables take precedence. In the file, a comma-separated setting may also be a list.
An unknown name in the file stops startup with an error that gives the file and line.

\`\`\`yaml
# /etc/hoodcloud/control-plane.yaml
DATABASE_URL: postgres://hoodcloud@db:5432/hoodcloud
HOODCLOUD_DATABASE_PASSWORD_FILE: /run/secrets/database-password
TEMPORAL_ADDRESS: temporal:7233
HOODCLOUD_CONFIG_DIR: /etc/hoodcloud/chains
HOODCLOUD_NATS_URL: [nats://nats-1:4222, nats://nats-2:4222]
\`\`\`

To keep a secret out of the environment and the settings file, set \`NAME_FILE\` to a file that contains only the secret. This works for ${SECRETS.map((name) => `\`${name}\``).join(', ')}.

\`hoodcloud config check\` validates the settings and prints either the errors or the values that are set. \`hoodcloud config reference\`
prints this page.
`;

/** Renders the settings reference as Markdown. */
export function configReference(): string {
  return [
    HEAD,
    '## Settings of every role\n',
    table(SETTINGS.shape),
    '\n## Settings of the role `dev`\n',
    'The `dev` role runs from the source tree (`npm start`). It chooses most of the settings above itself and reads only environment variables.\n`hoodcloud server` reads these variables too, with [its own defaults](../operations/install.md#one-machine).\n',
    table(DEV_SETTINGS.shape),
    '',
  ].join('\n');
}

function table(shape: Readonly<Record<string, z.ZodType>>): string {
  const rows = Object.entries(shape).map(
    ([name, field]) => `| \`${name}\` | ${defaultOf(field)} | ${field.description ?? ''} |`,
  );
  return ['| name | default | description |', '|---|---|---|', ...rows].join('\n');
}

function defaultOf(field: z.ZodType): string {
  const empty = field.safeParse(undefined);
  if (!empty.success) return 'must be set';
  const none = empty.data === undefined || (Array.isArray(empty.data) && empty.data.length === 0);
  return none ? 'none' : `\`${String(empty.data)}\``;
}

const HIDDEN: ReadonlySet<string> = new Set(SECRETS);

/**
 * Lists the settings that are set, one per line, followed by any unknown `HOODCLOUD_` variables.
 * @param settings the result of `settingsFrom`
 */
export function configSummary(settings: Readonly<Record<string, string>>): string[] {
  const names = Object.keys(SETTINGS.shape);
  const given = names.filter((name) => settings[name] !== undefined);
  const strangers = Object.keys(settings).filter((name) => name.startsWith('HOODCLOUD_') && !names.includes(name));
  return [
    ...given.map((name) => `${name} = ${HIDDEN.has(name) ? '(secret)' : settings[name]}`),
    ...strangers
      .filter((name) => name !== 'HOODCLOUD_CONFIG')
      .map((name) => `${name} is not a control plane setting; check the spelling`),
  ];
}

/** Settings that are valid, but probably do not do what was meant. */
export function configWarnings({ manifestKeys, manualRollouts }: Config): string[] {
  if (manifestKeys.length === 0 || manualRollouts === 'deny') return [];
  return [
    'manual rollouts bypass HOODCLOUD_MANIFEST_KEYS; set HOODCLOUD_MANUAL_ROLLOUTS=deny to require signed manifests',
  ];
}
