import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../bootstrap/paths.mjs';
import { runCollected } from '../bootstrap/run-command.mjs';
import type { AsyncApiDocument } from './asyncapi-breaks.ts';
import type { CommandShape } from './command-breaks.ts';
import type { OpenApiDocument } from './openapi-breaks.ts';
import type { Schema } from './schema-breaks.ts';

/** The interfaces that exist only as code, read by running that code. */
export interface CodeInterfaces {
  /** By full name, such as `hoodctl rollout create`. */
  readonly commands: Record<string, CommandShape>;
  readonly exitCodes: Record<string, number>;
  readonly settings: Record<string, Schema>;
  /** Settings that may be given as `NAME_FILE`. */
  readonly secretSettings: string[];
  readonly metrics: Record<string, { type: string; labels: string[]; buckets: number[] }>;
  readonly reasonCodes: string[];
  /** How the agent parses each sample agent.yaml. */
  readonly agentConfigs: Record<string, { parsed?: unknown; error?: string }>;
}

/** Everything that users of one source tree can depend on. */
export interface Interfaces extends CodeInterfaces {
  readonly protoDir: string;
  readonly openapi: OpenApiDocument;
  readonly asyncapi: AsyncApiDocument;
  readonly fileSchemas: Record<string, Schema>;
  /** File name → SQL. */
  readonly migrations: Record<string, string>;
  /** `table.column` */
  readonly columns: string[];
}

/** Generated files are read as they are checked in; the `generated` check keeps them in step with the code. */
export async function readInterfaces(root: string): Promise<Interfaces> {
  const contracts = join(root, 'packages/contracts');
  const database = join(root, 'packages/controlplane/src/db');
  return {
    ...(await readCodeInterfaces(root)),
    protoDir: join(contracts, 'proto'),
    openapi: JSON.parse(readFileSync(join(contracts, 'openapi.json'), 'utf8')),
    asyncapi: JSON.parse(readFileSync(join(contracts, 'asyncapi.json'), 'utf8')),
    fileSchemas: readFiles(join(contracts, 'schemas'), JSON.parse),
    migrations: readFiles(join(database, 'migrations'), String),
    columns: columnsOf(readFileSync(join(database, 'schema.sql'), 'utf8')),
  };
}

/** A process per tree, because both trees register the same metrics and may share one copy of commander. */
async function readCodeInterfaces(root: string): Promise<CodeInterfaces> {
  const args = ['--import', 'tsx', join(ROOT, 'tools/compat/print-code-interfaces.ts'), root];
  const { code, stdout, output } = await runCollected(process.execPath, args, { cwd: root });
  if (code !== 0) throw new Error(`Cannot read the interfaces of ${root}:\n${output}`);
  return JSON.parse(stdout);
}

function readFiles<T>(directory: string, parse: (text: string) => T): Record<string, T> {
  return Object.fromEntries(
    readdirSync(directory).map((name) => [name, parse(readFileSync(join(directory, name), 'utf8'))]),
  );
}

function columnsOf(schemaDump: string): string[] {
  return [...schemaDump.matchAll(/^create table (\w+) \(\n(.*?)^\)/gms)].flatMap(([, table, body = '']) =>
    [...body.matchAll(/^ {2}(?!constraint )"?(\w+)/gm)].map(([, column]) => `${table}.${column}`),
  );
}
