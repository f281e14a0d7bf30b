import { lstat, mkdtemp, readdir, readFile, readlink, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { ArtifactServer } from '@hoodcloud/testkit/artifact-server';
import { type ReleaseFiles, writeFiles } from '@hoodcloud/testkit/release-files';
import { checksumOf, FileHashes } from '../../host/file-hash.ts';
import { backupRoot } from '../../runtime/backup/backup-manifest.ts';
import type { ArtifactHandle, WantedArtifact } from '../../runtime/contract/runtime-adapter.ts';
import { FileAdapter } from '../../runtime/files/file-adapter.ts';
import type { ReleaseSettings } from '../../runtime/kinds/release-kind.ts';
import { releaseChecksum } from '../../runtime/tree/inventory.ts';

class FilesOnly extends FileAdapter {}

const { signal } = new AbortController();

/** What an upgrade needs to be undone or rolled back. */
export interface Upgraded {
  readonly backupDir: string;
  readonly artifact: WantedArtifact;
  readonly before: string;
}

/** A directory that stands for a host's disk, and the file steps of an upgrade on it, without any service. */
export class ReleaseHost {
  readonly root: string;
  readonly files: FileAdapter;
  readonly #settings: ReleaseSettings;
  readonly #server: ArtifactServer;
  readonly #backups: string[] = [];

  private constructor(root: string, settings: ReleaseSettings, server: ArtifactServer) {
    this.root = root;
    this.files = new FilesOnly(settings);
    this.#settings = settings;
    this.#server = server;
  }

  /** @param installPath relative to the root, as are the paths of `installed` */
  static async make(
    installPath: string,
    installed: ReleaseFiles,
    settings: (root: string) => Partial<ReleaseSettings> = () => ({}),
  ): Promise<ReleaseHost> {
    const root = await mkdtemp(join(tmpdir(), 'hoodcloud-release-'));
    await writeFiles(root, installed);
    const common = {
      dataDir: join(root, 'data'),
      configRoots: [],
      allowHttpHosts: ['127.0.0.1'],
      hashes: new FileHashes(),
    };
    const all = { ...common, installPath: join(root, installPath), ...settings(root) };
    return new ReleaseHost(root, all, await ArtifactServer.listen());
  }

  publish(content: Buffer | string): { url: string; checksum: string } {
    const checksum = checksumOf(content);
    return { url: this.#server.publish(checksum.slice(-12), content), checksum };
  }

  offer(content: Buffer | string, fields: Partial<WantedArtifact> = {}): WantedArtifact {
    return { name: 'node', member: null, ...this.publish(content), ...fields };
  }

  /** As an agent that has just started would report it. */
  async installed(): Promise<string> {
    return (await releaseChecksum(this.#settings.installPath, new FileHashes())) ?? '';
  }

  notes(artifact: WantedArtifact): Promise<string[]> {
    return this.files.checkArtifact(artifact, { signal, backupDirs: this.#backups });
  }

  /** The steps before the stop. A refusal is cleaned up as the executor would. */
  async prepare(artifact: WantedArtifact): Promise<Upgraded & { handle: ArtifactHandle }> {
    const { files } = this;
    const before = await this.installed();
    const backupDirs = [...this.#backups];
    const backupDir = join(backupRoot(this.#settings.dataDir ?? ''), `attempt-${backupDirs.length}`);
    this.#backups.unshift(backupDir);
    await files.backupState(backupDir, [], signal);
    try {
      const handle =
        (await files.findAcquiredArtifact(artifact)) ??
        (await files.acquireArtifact(artifact, { signal, backupDirs, onProgress: () => undefined }));
      await files.verifyArtifact(handle, signal);
      await files.backUpReplaced(handle, backupDir, signal);
      return { backupDir, artifact, before, handle };
    } catch (error) {
      await files.discardArtifact(artifact);
      throw error;
    }
  }

  /** @throws Error if the host does not identify the release afterwards */
  async upgrade(artifact: WantedArtifact): Promise<Upgraded> {
    const { handle, ...upgraded } = await this.prepare(artifact);
    await this.files.installArtifact(handle, upgraded.backupDir, signal);
    await this.files.removeReplaced();
    if ((await this.installed()) !== handle.installedChecksum) throw new Error('another release is identified');
    return upgraded;
  }

  async undo({ backupDir, artifact }: Upgraded): Promise<void> {
    await this.files.restoreArtifact(backupDir, signal);
    await this.files.discardArtifact(artifact);
  }

  /** A later attempt that knows only the earlier checksum, and no URL. */
  rollBack(upgraded: Upgraded): Promise<Upgraded> {
    return this.upgrade(this.previous(upgraded));
  }

  previous({ before, artifact: { release } }: Upgraded): WantedArtifact {
    const link = release && { release: { name: 'earlier', anyWithContent: true } };
    return { name: 'node', url: '', checksum: before, installedChecksum: before, member: null, ...link };
  }

  /** The last line of each file below a directory, and where each symlink points. Inventories are left out. */
  async read(directory: string): Promise<Record<string, string>> {
    const top = join(this.root, directory);
    const found: Record<string, string> = {};
    const visit = async (path: string): Promise<void> => {
      const stats = await lstat(path);
      if (stats.isDirectory()) for (const name of await readdir(path)) await visit(join(path, name));
      else if (stats.isSymbolicLink()) found[relative(top, path)] = `-> ${await readlink(path)}`;
      else if (!path.endsWith('.release.json'))
        found[relative(top, path)] = (await readFile(path, 'latin1')).split('\n').at(-1) ?? '';
    };
    await visit(top);
    return found;
  }

  async dispose(): Promise<void> {
    await this.#server.close();
    await rm(this.root, { recursive: true, force: true });
  }
}

/** A real executable that exits with 0, with `label` as its last line. */
export async function program(label: string): Promise<Buffer> {
  return Buffer.concat([await readFile('/usr/bin/true'), Buffer.from(`\n${label}`)]);
}
