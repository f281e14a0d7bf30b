import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { ClusterApi } from '@hoodcloud/agent/runtime/kubernetes/cluster-api';
import { bundledProgram } from '@hoodcloud/testkit/bundled-program';
import { TestRegistry } from '@hoodcloud/testkit/docker-lab/test-registry';
import type { HostLab } from '@hoodcloud/testkit/host-lab/host-lab';
import { runCommand } from '@hoodcloud/testkit/host-lab/lab-command';
import { KubeConfig } from '@kubernetes/client-node';
import { clusterPath } from '../../../tools/deploy/cluster-path.mjs';
import { baseLayer } from '../../../tools/images/base-layers.mjs';
import { imageNode } from '../../../tools/images/build-images.mjs';
import { controlPlaneImage } from '../../deploy/cluster-images.ts';

export const NAMESPACE = 'chain';
const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
const API_PORT = ['INPUT', '-p', 'tcp', '--dport', '6443', '-j', 'DROP'];

/** The cluster of cluster.sh in a host lab's network, with a registry and one `restricted` namespace. */
export class LabCluster {
  readonly registry: TestRegistry;
  /** With the administrator's rights. */
  readonly api: ClusterApi;
  readonly env: NodeJS.ProcessEnv;
  readonly dir: string;
  readonly #child: ChildProcess;

  private constructor(child: ChildProcess, dir: string, path: string, registry: TestRegistry) {
    this.#child = child;
    this.dir = dir;
    this.registry = registry;
    const cache = join(dir, 'cache');
    this.env = { PATH: path, KUBECONFIG: join(dir, 'kubeconfig'), KUBECACHEDIR: cache, HELM_CACHE_HOME: cache };
    const config = new KubeConfig();
    config.loadFromFile(join(dir, 'kubeconfig'));
    this.api = new ClusterApi(config, NAMESPACE);
  }

  /** The lab must have a host, because its network comes with the first. */
  static async start(lab: HostLab): Promise<LabCluster> {
    const path = await clusterPath();
    const network = { CLUSTER_SWITCH: lab.switchNamespace, CLUSTER_NET: lab.controlAddress.replace(/\.1$/, '') };
    const command = [process.execPath, '--import', 'tsx', 'test/e2e/kubernetes/keep-cluster.ts'];
    const env = { ...process.env, ...network, PATH: path };
    const script = join(ROOT, 'test/deploy/cluster.sh');
    const child = spawn(script, command, { cwd: ROOT, env, stdio: ['pipe', 'pipe', 'inherit'] });
    const said: string[] = [];
    for await (const line of createInterface(child.stdout)) {
      said.push(line);
      if (!line.startsWith('ready ')) continue;
      const dir = line.slice('ready '.length);
      const registry = new TestRegistry({ folder: join(dir, 'registry'), listenAt: lab.controlAddress });
      const cluster = new LabCluster(child, dir, path, registry);
      await cluster.#furnish();
      return cluster;
    }
    throw new Error(`the cluster did not start:\n${said.join('\n')}`);
  }

  /** Runs a shell command with kubectl and helm, from the repository's root. @throws unless it exits with 0 */
  async sh(command: string, input = ''): Promise<string> {
    const { code, stdout, stderr } = await runCommand('sh', ['-ec', `cd ${ROOT}; ${command}`], this.env, input);
    if (code !== 0) throw new Error(`${command} ended with ${code}: ${stdout}${stderr}`);
    return stdout;
  }

  kubectl(words: string, input = ''): Promise<string> {
    return this.sh(`kubectl --namespace ${NAMESPACE} ${words}`, input);
  }

  apply(...items: readonly object[]): Promise<string> {
    return this.kubectl('apply -f -', JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  }

  /**
   * Offers a directory of the machine as a volume, since the cluster has no provisioner.
   * @param claim the only claim that may use it, and the files that it starts with
   * @returns the directory
   */
  async addVolume(name: string, claim?: { readonly name: string; readonly files?: string }): Promise<string> {
    const path = join(this.dir, 'volumes', name);
    mkdirSync(path, { recursive: true });
    if (claim?.files) cpSync(claim.files, path, { recursive: true });
    execFileSync('chown', ['-R', '1000:1000', path]);
    chmodSync(path, 0o777);
    const spec = {
      capacity: { storage: '1Gi' },
      accessModes: ['ReadWriteOnce'],
      hostPath: { path },
      ...(claim && { claimRef: { namespace: NAMESPACE, name: claim.name } }),
    };
    await this.apply({ apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name }, spec });
    return path;
  }

  /** Pushes the product's image, of whose programs only the agent for a namespace is built. @returns its repository */
  async pushAgent(): Promise<string> {
    const controlplane = join(this.dir, 'programs');
    mkdirSync(controlplane, { recursive: true });
    writeFileSync(join(controlplane, 'kubernetes-agent.mjs'), await bundledProgram('kubernetes-agent'));
    const image = controlPlaneImage({
      Dockerfile: join(ROOT, 'deploy/images/Dockerfile.debian'),
      'rootfs.tar': await baseLayer('controlplane'),
      node: await imageNode(),
      controlplane,
      'ready.mjs': join(ROOT, 'deploy/images/ready.mjs'),
    });
    const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
    await this.registry.push(`hoodcloud-controlplane:${version}`, image);
    return `${this.registry.address}/hoodcloud-controlplane`;
  }

  /** Drops every packet to the API server during the work, also those of the kubelet and the controllers. */
  async withoutApiServer(work: () => Promise<unknown>): Promise<void> {
    const { pid } = this.#child;
    const [inside] = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ');
    const iptables = (verb: string) => this.sh(`nsenter -t ${inside} -n iptables -w ${verb} ${API_PORT.join(' ')}`);
    await iptables('-I');
    await work().finally(() => iptables('-D'));
  }

  async dispose(): Promise<void> {
    await this.registry.stop();
    const ended = once(this.#child, 'exit');
    this.#child.stdin?.end();
    if (this.#child.exitCode === null) await ended;
  }

  async #furnish(): Promise<void> {
    await this.registry.start();
    const { address } = this.registry;
    const hosts = join(this.dir, 'registries', address);
    mkdirSync(hosts, { recursive: true });
    writeFileSync(join(hosts, 'hosts.toml'), `server = "http://${address}"\n[host."http://${address}"]\n`);
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
    await this.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAMESPACE, labels } });
  }
}
