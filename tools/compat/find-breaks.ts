import { join } from 'node:path';
import { ROOT } from '../bootstrap/paths.mjs';
import { runCollected } from '../bootstrap/run-command.mjs';
import { asyncApiBreaks } from './asyncapi-breaks.ts';
import { commandBreaks } from './command-breaks.ts';
import { compareEntries, lostValues, removed } from './differences.ts';
import type { Interfaces } from './interfaces.ts';
import { openApiBreaks } from './openapi-breaks.ts';
import { type Schema, schemaBreaks } from './schema-breaks.ts';

type Compare = (before: Interfaces, after: Interfaces) => string[] | Promise<string[]>;

/** PACKAGE also forbids deleting an RPC or a field, which the wire-only rule sets allow. */
const BUF_CONFIG = JSON.stringify({ version: 'v2', breaking: { use: ['PACKAGE'] } });

const COMPARISONS: Readonly<Record<string, Compare>> = {
  openapi: (before, after) => openApiBreaks(before.openapi, after.openapi),
  events: (before, after) => asyncApiBreaks(before.asyncapi, after.asyncapi),
  proto: protoBreaks,
  files: (before, after) => compareEntries(before.fileSchemas, after.fileSchemas, String, inputBreaks),
  'agent.yaml': agentConfigBreaks,
  cli: (before, after) => [
    ...compareEntries(before.commands, after.commands, String, commandBreaks),
    ...lostValues(before.exitCodes, after.exitCodes, 'exit code'),
  ],
  settings: (before, after) => [
    ...compareEntries(before.settings, after.settings, String, inputBreaks),
    ...removed(before.secretSettings, after.secretSettings, (name) => `${name}_FILE`),
  ],
  metrics: (before, after) =>
    compareEntries(before.metrics, after.metrics, String, (old, current, name) => [
      ...lostValues(old.type, current.type, `${name}: type`),
      ...removed(old.labels, current.labels, (label) => `${name}: label ${label}`),
      ...removed(old.buckets, current.buckets, (bucket) => `${name}: bucket ${bucket}`),
    ]),
  reasons: (before, after) => removed(before.reasonCodes, after.reasonCodes, String),
  migrations: migrationBreaks,
  database: (before, after) => removed(before.columns, after.columns, (column) => `column ${column}`),
};

/** One line for each change that breaks a user of `before`, prefixed with the interface it belongs to. */
export async function findBreaks(before: Interfaces, after: Interfaces): Promise<string[]> {
  const found = await Promise.all(
    Object.entries(COMPARISONS).map(async ([area, compare]) =>
      (await compare(before, after)).map((line) => `${area}: ${line}`),
    ),
  );
  return [...new Set(found.flat())];
}

function inputBreaks(before: Schema, after: Schema, name: string): string[] {
  return schemaBreaks(before, after, name, { direction: 'input', before, after });
}

async function protoBreaks(before: Interfaces, after: Interfaces): Promise<string[]> {
  const buf = join(ROOT, 'node_modules/@bufbuild/buf/bin/buf');
  const args = [buf, 'breaking', '.', '--against', before.protoDir, '--config', BUF_CONFIG];
  const { code, output } = await runCollected(process.execPath, args, { cwd: after.protoDir });
  return code === 0 ? [] : output.trimEnd().split('\n');
}

function agentConfigBreaks(before: Interfaces, after: Interfaces): string[] {
  return compareEntries(
    before.agentConfigs,
    after.agentConfigs,
    (sample) => `sample "${sample}"`,
    (old, current, name) => {
      const error = old.error ?? current.error;
      return error === undefined ? lostValues(old.parsed, current.parsed, name) : [`${name} is rejected: ${error}`];
    },
  );
}

/** The migrator refuses a database whose applied migrations are not a prefix of the sorted list. */
function migrationBreaks(before: Interfaces, after: Interfaces): string[] {
  const last = Object.keys(before.migrations).sort().at(-1) ?? '';
  const inserted = Object.keys(after.migrations).filter((name) => !(name in before.migrations) && name < last);
  return [
    ...compareEntries(before.migrations, after.migrations, String, (old, current, name) =>
      old === current ? [] : [`${name} was edited`],
    ),
    ...inserted.map((name) => `${name} sorts before the released ${last}`),
  ];
}
