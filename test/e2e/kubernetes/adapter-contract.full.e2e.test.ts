import { randomUUID } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { orNullOn } from '@hoodcloud/agent/errors/agent-error';
import { PodAdapter } from '@hoodcloud/agent/runtime/kubernetes/pod-adapter';
import { EMPTY_RECORD, RecordFile } from '@hoodcloud/agent/runtime/kubernetes/pod-record';
import { standInPid } from '@hoodcloud/agent/runtime/kubernetes/pod-status';
import { SharedTemplate } from '@hoodcloud/agent/runtime/kubernetes/shared-template';
import { RUNTIME_CONTRACT } from '@hoodcloud/agent/testing/conformance/conformance';
import type { ArtifactBehaviour, ConformanceService } from '@hoodcloud/agent/testing/conformance/contract-case';
import { setScene } from '@hoodcloud/agent/testing/conformance/contract-scene';
import { TEST_NODE_SCRIPT } from '@hoodcloud/agent/testing/runtime/test-artifacts';
import { serviceImage } from '@hoodcloud/testkit/docker-lab/service-image';
import { createLab, type HostLab, hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { LabCluster } from './lab-cluster.ts';
import { ON_DELETE, statefulSet } from './stateful-set.ts';

const PATIENCE_MS = 90_000;
/** The cases that a pod cannot keep, each with the words by which the manual says so. */
const EXCEPTIONS: readonly (readonly [RegExp, string])[] = [
  [/^a config /, 'An upgrade can change configs'],
  [/^the fingerprint /, 'checked by a fingerprint'],
  [/^the hold keeps a service down that crashes/, 'The start lock keeps a crashed node down'],
];

it.each(EXCEPTIONS)('the manual names the exception %s', (_, words) => {
  const guide = readFileSync(new URL('../../../docs/guides/kubernetes.md', import.meta.url), 'utf8');
  expect(guide.split(/^## /m).find((section) => section.startsWith('What cannot hold in a pod'))).toContain(words);
});

describe.skipIf(!hostsAvailable())('the contract of a runtime adapter, kept by the adapter for pods', () => {
  let lab: HostLab;
  let cluster: LabCluster;
  let services = 0;

  beforeAll(async () => {
    lab = await createLab();
    await lab.up('unused');
    cluster = await LabCluster.start(lab);
  }, 1_800_000);
  afterAll(async () => {
    await cluster?.dispose();
    await lab?.clean();
  }, 600_000);

  for (const [subject, cases] of Object.entries(RUNTIME_CONTRACT)) {
    for (const { says, holds } of cases) {
      if (EXCEPTIONS.some(([pattern]) => pattern.test(`${subject} ${says}`))) continue;
      it.concurrent(`${subject} ${says}`, async () => {
        const service = await makeService();
        const scene = await setScene(service, service.adapter(), PATIENCE_MS);
        const backUp = () => scene.adapter.backupState(service.backupDir, [], scene.soon());
        await holds({ ...scene, backUp }).finally(service.dispose);
      });
    }
  }

  /** Each case has its own repository, because a push hides that repository's shared layer for a moment. */
  async function offer(repository: string, behaviour: ArtifactBehaviour) {
    const Env = ['PATH=/bin', `BEHAVIOUR=${behaviour}`, `RELEASE=${randomUUID()}`, 'MAY_STOP=/data/may-stop'];
    const config = { Cmd: ['/bin/sh', '-c', TEST_NODE_SCRIPT], Env };
    const url = await cluster.registry.push(`${repository}:latest`, { ...serviceImage({ version: 'base' }), config });
    return { name: 'node', url, checksum: url.split('@')[1], member: null };
  }

  /** Kubernetes starts every pod, so the adapter itself has to stop the one that a case starts from. */
  async function makeService(): Promise<Omit<ConformanceService, `${string}onfig${string}` | 'forbiddenPath'>> {
    const name = `node${services++}`;
    const place = { statefulSet: name, pod: `${name}-0`, container: 'node', otherClients: [] };
    const volume = await cluster.addVolume(name, { name: `data-${place.pod}` });
    const installed = await offer(name, 'runs');
    const mark = `SERVICE=${randomUUID()}`;
    const container = { env: [{ name: 'SERVICE', value: mark.split('=')[1] }] };
    await cluster.apply(
      statefulSet({ name, image: installed.url, replicas: 1, container, dataDir: '/data', spec: ON_DELETE }),
    );
    const state = join(cluster.dir, 'state', name);
    const adapter = () => {
      const { api } = cluster;
      const template = new SharedTemplate(api, join(state, 'template.json'));
      return new PodAdapter(
        { api, place, template, record: new RecordFile(join(state, 'pod.json'), EMPTY_RECORD) },
        30,
      );
    };
    const signal = AbortSignal.timeout(2 * PATIENCE_MS);
    await adapter().start({ signal, stableMs: 300 });
    await adapter().stop(signal);
    return {
      adapter,
      installedChecksum: installed.checksum,
      offer: (behaviour) => offer(name, behaviour),
      backupDir: join(state, 'backup'),
      damageBackup: async (backupDir) => writeFileSync(join(backupDir, 'pod-image.json'), 'damaged'),
      livePids: async () => mainProcesses(mark).map(({ containerId }) => standInPid(`containerd://${containerId}`)),
      letStop: async () => writeFileSync(join(volume, 'may-stop'), ''),
      crash: async () => void process.kill(mainProcesses(mark)[0].pid, 'SIGKILL'),
      dispose: async () => void (await cluster.kubectl(`delete statefulset ${name} --wait=false`)),
    };
  }
});

/** The first processes of the containers that have this variable, read from the machine and not from Kubernetes. */
function mainProcesses(variable: string): { pid: number; containerId: string }[] {
  return readdirSync('/proc')
    .filter((entry) => /^\d+$/.test(entry))
    .flatMap((pid) => {
      const read = (file: string) =>
        orNullOn(['ENOENT', 'ESRCH', 'EACCES'], () => readFileSync(`/proc/${pid}/${file}`, 'utf8')) ?? '';
      if (!/^NSpid:.*\t1$/m.test(read('status')) || !read('environ').split('\0').includes(variable)) return [];
      return [{ pid: Number(pid), containerId: /[0-9a-f]{64}/.exec(read('cgroup'))?.[0] ?? '' }];
    });
}
