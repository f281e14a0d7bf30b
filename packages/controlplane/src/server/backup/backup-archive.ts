import { createReadStream, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { open, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import * as tar from 'tar';
import { z } from 'zod';
import { BackupError } from './backup-error.ts';
import { databaseCopySchema } from './database-copy.ts';

// A backup is a gzipped tar archive of a manifest and two directories.
const MANIFEST = 'backup.json';
/** The rows of the database. */
export const TABLES = 'tables';
/** Files and directories, by the names that they get in a data directory. */
export const FILES = 'files';

const manifestSchema = z.object({ format: z.literal(1), created_at: z.string(), database: databaseCopySchema });
export type BackupManifest = z.infer<typeof manifestSchema>;

/** The archive is readable by its owner only, and gets its name when it is complete and on disk. */
export async function writeArchive(file: string, folder: string, manifest: BackupManifest): Promise<void> {
  writeFileSync(join(folder, MANIFEST), `${JSON.stringify(manifest, null, 2)}\n`);
  const unfinished = `${file}.${process.pid}.part`;
  const output = await open(unfinished, 'wx', 0o600);
  try {
    await writeFile(
      output,
      tar.create({ cwd: folder, gzip: true, portable: true, strict: true }, [MANIFEST, FILES, TABLES]),
    );
    await output.sync();
    await verifyChecksum(unfinished);
    renameSync(unfinished, file);
  } finally {
    await output.close();
    rmSync(unfinished, { force: true });
  }
}

/** Unpacks into an existing directory. @throws BackupError when the file is missing, damaged or something else */
export async function readArchive(file: string, folder: string): Promise<BackupManifest> {
  try {
    await verifyChecksum(file);
    await tar.extract({ file, cwd: folder, strict: true, preserveOwner: false });
  } catch (cause) {
    throw new BackupError(`${file} cannot be read as a backup: ${(cause as Error).message}`, { cause });
  }
  try {
    return manifestSchema.parse(JSON.parse(readFileSync(join(folder, MANIFEST), 'utf8')));
  } catch (cause) {
    throw new BackupError(`${file} was not written by \`hoodcloud server backup\` of this or an older release.`, {
      cause,
    });
  }
}

/** gzip ends with a checksum of everything, which a tar reader may stop short of. */
function verifyChecksum(file: string): Promise<void> {
  return pipeline(createReadStream(file), createGunzip(), new Writable({ write: (_chunk, _encoding, next) => next() }));
}
