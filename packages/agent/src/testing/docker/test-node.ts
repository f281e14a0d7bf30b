import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { ImageConfig } from '@hoodcloud/testkit/docker-lab/image-push';
import { serviceImage } from '@hoodcloud/testkit/docker-lab/service-image';
import { tarArchive } from '@hoodcloud/testkit/docker-lab/tar-archive';
import type { TestRegistry } from '@hoodcloud/testkit/docker-lab/test-registry';
import { parsePinned } from '../../runtime/artifacts/image-reference.ts';
import type { WantedArtifact } from '../../runtime/contract/runtime-adapter.ts';
import { sh, TestAgent } from './test-agent.ts';
import { docker } from './test-container.ts';

/** Name of the node's container. */
export const NODE = 'validator';

export interface NodeImage {
  /** Shell lines that `/bin/noded` runs first. */
  readonly first?: string;
  readonly config?: ImageConfig;
  /** Further executable files: path without the leading slash → content. */
  readonly files?: Readonly<Record<string, string>>;
}

/** Pushes `noded:VERSION`. Its node logs its version and config at start, and exits with N on `/data/exit-N`. */
export async function nodeImage(
  registry: TestRegistry,
  version: string,
  image: NodeImage = {},
): Promise<WantedArtifact> {
  const script = `#!/bin/sh
${image.first ?? ''}
if [ "$1" = --version ]; then echo "noded ${version}"; exit 0; fi
trap 'exit \${TERM_STATUS:-0}' TERM
echo "${version} $(cat /config/node.conf)" >> /data/starts
while :; do
  for file in /data/exit-*; do if [ -e "$file" ]; then rm "$file"; exit "\${file##*-}"; fi; done
  sleep 0.2 & wait $!
done
`;
  const files = Object.entries({ 'bin/noded': script, ...image.files }).map(([name, file]) => ({
    name,
    content: { file },
  }));
  const layers = [...serviceImage({ version: 'base' }).layers.slice(0, 1), tarArchive(files)];
  const config = { Entrypoint: ['/bin/noded'], Env: ['PATH=/bin'], ...image.config };
  const url = await registry.push(`noded:${version}`, { layers, config });
  return { name: NODE, url, checksum: parsePinned(url)?.digest ?? '', member: null };
}

/** The directories and the agent of a node whose container the test creates, on a host without other containers. */
export class TestNode {
  readonly folder: string;
  readonly agent: TestAgent;
  /** As `-v` takes them. */
  readonly volumes: readonly string[];

  private constructor(folder: string) {
    this.folder = folder;
    this.agent = new TestAgent(NODE, folder);
    this.volumes = [`${folder}/data:/data`, `${folder}/config:/config`];
  }

  static async create(): Promise<TestNode> {
    const folder = await mkdtemp('/var/tmp/node-');
    await Promise.all(['data', 'config'].map((name) => mkdir(join(folder, name))));
    await sh(`cd ${folder}; chmod 777 data; echo old > config/node.conf; touch data/starts; chmod 666 data/starts`);
    return new TestNode(folder);
  }

  /** `docker run` with the node's mounts. */
  async run(image: string, options = '', args = '', name = NODE): Promise<void> {
    const mounts = this.volumes.map((volume) => `-v ${volume}`).join(' ');
    await sh(`docker run -d --name ${name} ${mounts} ${options} ${image} ${args}`);
  }

  /** One line for each start of the node: version and config. */
  async starts(): Promise<string[]> {
    return (await sh(`cat ${this.folder}/data/starts`)).split('\n');
  }

  /** `NAME STATE` of every container. */
  async containers(): Promise<string[]> {
    return (await docker.listContainers({ all: true }))
      .map(({ Names, State }) => `${Names[0]?.slice(1)} ${State}`)
      .sort();
  }

  async dispose(): Promise<void> {
    for (const { Id } of await docker.listContainers({ all: true }))
      await docker.getContainer(Id).remove({ force: true, v: true });
    await sh('docker system prune --all --force');
    await rm(this.folder, { recursive: true });
  }
}
