import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from '@hoodcloud/contracts/common/fields';
import type { CreatedEnrollmentToken } from '@hoodcloud/contracts/http/enrollment';
import type { NodeView } from '@hoodcloud/contracts/http/nodes';
import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { TestAuthority } from '@hoodcloud/controlplane/testing/gateway/certificates';
import { createLab, type HostLab } from '@hoodcloud/testkit/host-lab/host-lab';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { until } from '@hoodcloud/testkit/until';
import { writeAgentDownloads } from '../../../tools/agent-package/agent-downloads.mjs';
import { Tutorial } from '../../documents/tutorial.ts';
import { ControlPlane } from '../stack/control-plane.ts';
import { bundlePrograms, type Programs } from '../stack/programs.ts';
import type { Stores } from '../stack/stores.ts';
import { LabCluster } from './lab-cluster.ts';

export const tutorial = new Tutorial('first-rollout-kubernetes');
/** Four nodes in turn took more than five minutes at a load average of 40. */
export const ROLLOUT_MS = 900_000;
export const AGENT_POD = 'hoodcloud-agent-0';

/** A cluster, systemd hosts and a control plane in one network. Nothing has joined. */
export class MixedLab {
  lab!: HostLab;
  hosts!: Host[];
  cluster!: LabCluster;
  plane!: ControlPlane;
  programs!: Programs;
  folder!: string;
  /** The repository of the agent's image. */
  image!: string;
  readonly #undo: (() => unknown)[] = [];

  /** Call `dispose` also if this fails. */
  async open(hostNames: readonly string[], stores: Stores): Promise<void> {
    const keep = <T>(thing: T, undo: (thing: T) => unknown): T => {
      this.#undo.unshift(() => undo(thing));
      return thing;
    };
    keep(stores, (it) => it.dispose());
    this.folder = keep(await mkdtemp(join(tmpdir(), 'hoodcloud-pods-')), (it) => rm(it, { recursive: true }));
    this.lab = keep(await createLab(), (it) => it.clean());
    this.hosts = await Promise.all(hostNames.map((name) => this.lab.up(name, { ownUsr: true })));
    this.cluster = keep(await LabCluster.start(this.lab), (it) => it.dispose());
    this.image = await this.cluster.pushAgent();
    await this.cluster.addVolume('spare');
    this.programs = keep(await bundlePrograms(), (it) => it.dispose());
    const authority = keep(new TestAuthority(), (it) => it.dispose());
    authority.issue('gateway', `IP:${this.lab.controlAddress}`);
    const agents = join(this.folder, 'agents');
    await writeAgentDownloads(agents, [process.arch]);
    const env = {
      HOODCLOUD_GATEWAY_TLS_KEY: authority.path('gateway.key'),
      HOODCLOUD_GATEWAY_TLS_CERT: authority.path('gateway.pem'),
      HOODCLOUD_GATEWAY_TLS_CA: authority.path('ca.pem'),
      HOODCLOUD_AGENT_DIR: agents,
    };
    const options = { programs: this.programs, ...stores, bind: this.lab.controlAddress, heartbeatSeconds: 2, env };
    this.plane = keep(await ControlPlane.start(options), (it) => it.dispose());
  }

  async dispose(): Promise<void> {
    for (const step of this.#undo.splice(0)) await step();
  }

  /** Installs the chart with the tutorial's commands. */
  async installAgent(): Promise<void> {
    const values = join(this.folder, 'agent-values.yaml');
    const words = tutorial.arguments('join-command --helm', { ' >agent-values.yaml': '' });
    await writeFile(values, await this.plane.hoodctl.does(...words));
    const names = { 'agent-values.yaml': values, 'registry.example.org/hoodcloud-controlplane': this.image };
    await this.cluster.sh(tutorial.command('helm install', names));
  }

  async joinHost(host: Host, flags = ''): Promise<void> {
    const { command } = await this.plane.hoodctl.asks<CreatedEnrollmentToken>('join-command');
    await host.sh(`${command} ${flags}`);
  }

  async list<Item>(path: string): Promise<Item[]> {
    return (await this.plane.hoodctl.get<Page<Item>>(path)).items;
  }

  rows({ id }: { readonly id: string }): Promise<RolloutNodeView[]> {
    return this.list(`/rollouts/${id}/nodes`);
  }

  /** The state of the fleet and the cluster, for a failed test. */
  async evidence(): Promise<string> {
    const { hoodctl } = this.plane;
    const parts = [
      hoodctl.does('node', 'list'),
      hoodctl.does('rollout', 'status', 'latest'),
      hoodctl.latestRollout().then(async (rollout) => JSON.stringify(await this.rows(rollout))),
      this.cluster.kubectl('get pods'),
      this.cluster.kubectl(`logs --tail 40 ${AGENT_POD}`),
    ];
    return (await Promise.all(parts.map((part) => part.catch(String)))).join('\n');
  }

  /** @param versions of each of these nodes, by its name */
  async untilHealthy(versions: Readonly<Record<string, string>>): Promise<void> {
    await until(`the nodes to be healthy on ${JSON.stringify(versions)}`, async () => {
      const nodes = (await this.list<NodeView>('/nodes')).filter(({ online, state }) => online && state === 'healthy');
      const versionOf = (name: string) => nodes.find((node) => node.name === name)?.components[0]?.binary_version;
      return Object.entries(versions).every(([name, version]) => versionOf(name) === version);
    });
  }

  /** Waits until the newest rollout has ended or needs an operator. */
  untilSettled(): Promise<RolloutDetail> {
    const settled = async () => {
      const rollout = await this.plane.hoodctl.latestRollout();
      return ['completed', 'failed', 'paused', 'rolled_back', 'canceled'].includes(rollout.status) && rollout;
    };
    return until('the rollout to end or pause', settled, ROLLOUT_MS);
  }
}
