import { spawnSync } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import type { TestImage } from '../docker-lab/image-push.ts';
import { type TarEntry, tarArchive } from '../docker-lab/tar-archive.ts';

/**
 * A chain's own image as publishers make it: one program with its libraries, an unprivileged user, one volume.
 * @param path of the program on this machine
 * @param dataDir the volume, owned by uid and gid 1000
 * @param linked the program whose libraries it needs, if that is another
 */
export async function programImage(
  name: string,
  path: string,
  dataDir: string,
  linked: string = path,
): Promise<TestImage> {
  const program = `/usr/local/bin/${name}`;
  const folders = ['usr/', 'usr/local/', 'usr/local/bin/', 'etc/'].map((folder) => ({
    name: folder,
    content: 'folder' as const,
  }));
  const layer = tarArchive([
    ...folders,
    { name: 'tmp/', mode: 0o1777, content: 'folder' },
    { name: 'etc/passwd', mode: 0o644, content: { file: `root:x:0:0::/:\n${name}:x:1000:1000::${dataDir}:\n` } },
    { name: `${dataDir.slice(1)}/`, owner: 1000, content: 'folder' },
    { name: program.slice(1), content: { file: await readFile(path) } },
    ...(await librariesOf(linked)),
  ]);
  return {
    layers: [layer],
    config: { Entrypoint: [program], User: '1000:1000', Volumes: { [dataDir]: {} }, WorkingDir: dataDir },
  };
}

/** The loader and the shared libraries of a program, from this machine. A static program has none. */
function librariesOf(path: string): Promise<TarEntry[]> {
  const files = spawnSync('ldd', [path], { encoding: 'utf8' }).stdout.match(/\/\S+(?= \(0x)/g) ?? [];
  return Promise.all(files.map(async (file) => ({ name: file.slice(1), content: { file: await readFile(file) } })));
}
