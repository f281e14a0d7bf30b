import { execFile } from 'node:child_process';
import { closeSync, existsSync, openSync, readFileSync, readSync, renameSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { z } from 'zod';

/**
 * The server in tools/temporal-dev-server/go.mod. That program has no version flag. It stays on 1.32, because 1.33 adds
 * columns to the SQLite schema and has no migration for an existing file.
 */
export const GO_BUILD_VERSION = '1.32.4';
/** The server that release 0.1.0 built with Go. */
const FIRST_GO_BUILD_VERSION = '1.32.1';
const MARKER = 'server.json';
export const TEMPORAL_DATABASE = 'temporal.db';

const buildSchema = z.object({
  /** `go`: built from tools/temporal-dev-server. `cli`: Temporal's own `temporal` program. */
  kind: z.enum(['go', 'cli']),
  /** Of the server, not of the CLI; null when unknown. */
  version: z.string().nullable(),
});
export type TemporalBuild = z.infer<typeof buildSchema>;

/** Temporal's files cannot be opened safely; nothing was changed. */
export class TemporalDataError extends Error {
  readonly code = 'TEMPORAL_DATA';
}

export function isGoBuild(program: string): boolean {
  return basename(program).startsWith('temporal-dev-server');
}

/** The server that last wrote to a Temporal directory; null when it holds no database. @throws TemporalDataError */
export function lastWriterOf(folder: string): TemporalBuild | null {
  const [database, marker] = [join(folder, TEMPORAL_DATABASE), join(folder, MARKER)];
  if (!existsSync(database)) return null;
  if (existsSync(marker)) return readMarker(marker);
  // 0.1.0 left no marker. Its Go build used a write-ahead log, and the CLI did not.
  return usesWriteAheadLog(database) ? { kind: 'go', version: FIRST_GO_BUILD_VERSION } : { kind: 'cli', version: null };
}

/**
 * Whether `program` is known to be an older server than `writer`.
 * @public loaded at run time by tools/temporal/stored-data.mjs
 */
export async function isOlderThan(program: string, writer: TemporalBuild | null): Promise<boolean> {
  return writer?.version != null && isOlder(await buildOf(program), writer);
}

/**
 * Records that `program` is about to write to the directory. Temporal supports no downgrade of its stored data.
 * @throws TemporalDataError when a newer server wrote to it
 */
export async function claimTemporalData(folder: string, program: string): Promise<void> {
  const [writer, build] = [lastWriterOf(folder), await buildOf(program)];
  if (writer !== null && isOlder(build, writer)) {
    throw new TemporalDataError(
      `${folder} was written by Temporal server ${writer.version}, and ${program} is the older ${build.version}. ` +
        `Set HOODCLOUD_TEMPORAL_BIN to a \`temporal\` CLI with server ${writer.version} or newer` +
        (writer.kind === 'go' ? ', or unset it and install Go.' : '.'),
    );
  }
  const marker = join(folder, MARKER);
  writeFileSync(`${marker}.new`, JSON.stringify(build.version === null ? (writer ?? build) : build), { flush: true });
  renameSync(`${marker}.new`, marker);
}

async function buildOf(program: string): Promise<TemporalBuild> {
  if (isGoBuild(program)) return { kind: 'go', version: GO_BUILD_VERSION };
  // A program that cannot run fails with a better message when it is started as the server.
  const { stdout } = await promisify(execFile)(program, ['--version']).catch(() => ({ stdout: '' }));
  return { kind: 'cli', version: /\bServer (\d+\.\d+\.\d+)/i.exec(stdout)?.[1] ?? null };
}

function isOlder(a: TemporalBuild, b: TemporalBuild): boolean {
  return a.version !== null && b.version !== null && a.version.localeCompare(b.version, 'en', { numeric: true }) < 0;
}

function readMarker(file: string): TemporalBuild {
  try {
    return buildSchema.parse(JSON.parse(readFileSync(file, 'utf8')));
  } catch (cause) {
    const example = JSON.stringify({ kind: 'cli', version: '1.31.0' });
    throw new TemporalDataError(`${file} must name the Temporal server that wrote this directory, as in ${example}.`, {
      cause,
    });
  }
}

/** Byte 18 of a SQLite file is its write format: 2 in WAL mode. */
function usesWriteAheadLog(database: string): boolean {
  const byte = Buffer.alloc(1);
  const file = openSync(database, 'r');
  try {
    readSync(file, byte, 0, 1, 18);
  } finally {
    closeSync(file);
  }
  return byte[0] === 2;
}
