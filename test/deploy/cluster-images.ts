import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { TestImage } from '@hoodcloud/testkit/docker-lab/image-push';
import { tarArchive } from '@hoodcloud/testkit/docker-lab/tar-archive';

/** Imports an image of the given layers, each a tar archive, into the cluster's containerd. */
function importImage(tags: readonly string[], layers: readonly Buffer[], config: object): void {
  const ids = layers.map((layer) => createHash('sha256').update(layer).digest('hex'));
  const json = (name: string, value: object) => ({ name, content: { file: JSON.stringify(value) } });
  const input = tarArchive([
    ...layers.map((file, index) => ({ name: `${ids[index]}.tar`, content: { file } })),
    json('config.json', {
      architecture: process.arch === 'x64' ? 'amd64' : process.arch,
      os: 'linux',
      config,
      rootfs: { type: 'layers', diff_ids: ids.map((id) => `sha256:${id}`) },
    }),
    json('manifest.json', [{ Config: 'config.json', RepoTags: tags, Layers: ids.map((id) => `${id}.tar`) }]),
  ]);
  execFileSync('ctr', ['--namespace', 'k8s.io', 'images', 'import', '-'], { input });
}

/** The container that holds each pod's namespaces. */
export function importPauseImage(): void {
  const layer = tarArchive([{ name: 'busybox', content: { file: readFileSync('/bin/busybox') } }]);
  importImage(['lab.invalid/pause:1'], [layer], { Entrypoint: ['/busybox', 'sleep', '86400'] });
}

/**
 * Builds the control plane's image without a Docker daemon, by the instructions of its Dockerfile.
 * @param context the path of each file of the build context, by its name there
 */
export function controlPlaneImage(context: Record<string, string>): TestImage {
  const lines = readFileSync(context.Dockerfile, 'utf8').split('\n');
  const all = (word: string) =>
    lines.filter((line) => line.startsWith(`${word} `)).map((line) => line.slice(word.length + 1));
  const added = all('ADD').map((words) => readFileSync(context[words.split(' ')[0]]));
  const copied = all('COPY').map((words) => {
    const [name, target] = words.split(' ');
    const args = ['-cPf', '-', '--transform', `s|^${context[name]}|${target.slice(1)}|`, context[name]];
    return execFileSync('tar', args, { maxBuffer: 2 ** 30 });
  });
  const config = {
    Env: all('ENV'),
    User: all('USER')[0],
    WorkingDir: all('WORKDIR')[0],
    Entrypoint: JSON.parse(all('ENTRYPOINT')[0]),
  };
  return { layers: [...added, ...copied], config };
}

export function importControlPlaneImage(tags: readonly string[], context: Record<string, string>): void {
  const { layers, config } = controlPlaneImage(context);
  importImage(tags, layers, config);
}
