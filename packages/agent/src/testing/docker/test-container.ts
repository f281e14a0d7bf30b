import { randomUUID } from 'node:crypto';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { imageHere } from '@hoodcloud/testkit/docker-lab/image-pull';
import { serviceImage } from '@hoodcloud/testkit/docker-lab/service-image';
import { TestRegistry } from '@hoodcloud/testkit/docker-lab/test-registry';
import Docker from 'dockerode';
import { errnoOf } from '../../errors/agent-error.ts';
import { FileHashes } from '../../host/file-hash.ts';
import { parsePinned } from '../../runtime/artifacts/image-reference.ts';
import type { WantedArtifact } from '../../runtime/contract/runtime-adapter.ts';
import { DockerApi } from '../../runtime/docker/api/docker-api.ts';
import { cloneDifferences, type Inspected } from '../../runtime/docker/clone/clone-differences.ts';
import { DockerAdapter } from '../../runtime/docker/docker-adapter.ts';
import { LABEL_PREFIX } from '../../runtime/docker/service/instances.ts';
import { writeWithFolders } from '../conformance/conformance.ts';
import type { ArtifactBehaviour, ConformanceService } from '../conformance/contract-case.ts';
import { layServiceConfigs } from '../runtime/service-configs.ts';
import { TEST_NODE_SCRIPT } from '../runtime/test-artifacts.ts';

export const SOCKET = '/run/docker.sock';
const SERVICE = 'CONFORMANCE_SERVICE';

/** Direct access to Docker, bypassing the adapter. */
export const docker = new Docker({ socketPath: SOCKET });

export interface TestContainer extends ConformanceService {
  readonly name: string;
  readonly folder: string;
  readonly adapter: (engine?: DockerApi) => DockerAdapter;
}

/** A registry on this host. Docker requires no TLS for 127.0.0.0/8. */
export async function startRegistry(credentials = false): Promise<TestRegistry> {
  const folder = await mkdtemp('/var/tmp/registry-');
  const registry = new TestRegistry({ folder, listenAt: '127.0.0.1', credentials });
  await registry.start();
  return registry;
}

let containers = 0;

/** A container as an operator would create it, not started. `more` overrides its `HostConfig`. */
export async function makeContainer(
  registry: TestRegistry,
  more: Docker.ContainerCreateOptions['HostConfig'] = {},
): Promise<TestContainer> {
  const folder = await mkdtemp('/var/tmp/container-');
  const name = `node-${containers++}`;
  const { configRoot, ...configs } = await layServiceConfigs(folder);
  const installed = await release(registry, 'runs');
  await docker.createContainer({
    name,
    Image: await imageHere(docker, installed.url),
    Env: [`${SERVICE}=${name}`],
    HostConfig: { RestartPolicy: { Name: 'always' }, Binds: [`${configRoot}:/etc/node`], ...more },
  });
  const component = {
    binaryName: name,
    container: name,
    configRoots: [configRoot],
    stateDir: join(folder, 'state'),
    dataDir: join(folder, 'data'),
  };
  return {
    ...configs,
    name,
    folder,
    adapter: (engine = new DockerApi(SOCKET)) => new DockerAdapter(component, { engine, hashes: new FileHashes() }),
    installedChecksum: installed.checksum,
    offer: (behaviour) => release(registry, behaviour),
    damageBackup: (backupDir) => writeWithFolders(join(backupDir, 'container.json'), 'damaged', 0o600),
    livePids: () => mainPidsOf(name),
    letStop: () => writeFile(join(configRoot, 'may-stop'), ''),
    crash: async () => {
      const [pid] = await mainPidsOf(name);
      if (pid === undefined) throw new Error('nothing runs');
      process.kill(pid, 'SIGKILL');
    },
    dispose: async () => {
      for (const { Id } of await containersOf(name)) await docker.getContainer(Id).remove({ force: true, v: true });
      await rm(folder, { recursive: true });
    },
  };
}

/** Every container whose name begins with the service's, as `docker ps -a` shows them. */
export function containersOf(name: string): Promise<Docker.ContainerInfo[]> {
  return docker.listContainers({ all: true, filters: { name: [`^/${name}(\\.|$)`] } });
}

/** How the container that has the name of an earlier one differs from it, its image included. */
export async function differencesFrom(earlier: Docker.ContainerInspectInfo): Promise<string[]> {
  const now = await docker.getContainer(earlier.Name.slice(1)).inspect();
  if (now.Image !== earlier.Image) return [`Image: ${earlier.Image} became ${now.Image}`];
  const image = await docker.getImage(now.Image).inspect();
  const [before, after] = [earlier, now].map((container) => ({ container, image })) as unknown as [
    Inspected,
    Inspected,
  ];
  return cloneDifferences(before, after, LABEL_PREFIX);
}

/** An image of its own each time, pushed and not pulled: the test node behaves as told. */
export async function release(
  registry: TestRegistry,
  behaviour: ArtifactBehaviour,
  architecture?: string,
): Promise<WantedArtifact> {
  const { layers } = serviceImage({ version: 'base' });
  const config = {
    Cmd: ['/bin/sh', '-c', TEST_NODE_SCRIPT],
    Env: ['PATH=/bin', `BEHAVIOUR=${behaviour}`, `RELEASE=${randomUUID()}`, 'MAY_STOP=/etc/node/may-stop'],
  };
  const url = await registry.push('node:latest', { layers, config, ...(architecture ? { architecture } : {}) });
  return { name: 'node', url, checksum: parsePinned(url)?.digest ?? '', member: null };
}

/** The main processes of this service's containers, found by scanning the host rather than asking Docker. */
async function mainPidsOf(name: string): Promise<number[]> {
  const pids = (await readdir('/proc')).filter((entry) => /^\d+$/.test(entry)).map(Number);
  const ours = await Promise.all(pids.map((pid) => isMainOf(pid, name)));
  return pids.filter((_, index) => ours[index]);
}

async function isMainOf(pid: number, name: string): Promise<boolean> {
  try {
    const [environment, status] = await Promise.all(
      ['environ', 'status'].map((file) => readFile(`/proc/${pid}/${file}`, 'utf8')),
    );
    const isFirst = /^NSpid:.*\t1$/m.test(status ?? '') && !/^State:\tZ/m.test(status ?? '');
    return isFirst && (environment ?? '').split('\0').includes(`${SERVICE}=${name}`);
  } catch (error) {
    if (errnoOf(error) === 'ENOENT' || errnoOf(error) === 'ESRCH') return false; // it has exited
    throw error;
  }
}
