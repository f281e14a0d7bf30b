import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import type { RolloutStatus } from '@hoodcloud/domain/state/rollout-status';
import { ArtifactServer } from '@hoodcloud/testkit/artifact-server';
import { until, untilOrExplain } from '@hoodcloud/testkit/until';
import { type ManifestFields, manifestFor, writeManifest } from './chain-folder.ts';
import { ControlPlane } from './control-plane.ts';
import { MetricsExporter } from './metrics-exporter.ts';
import { bundlePrograms, type Programs } from './programs.ts';
import type { Stores } from './stores.ts';
import { NODE_TYPE, TinyHost } from './tiny-host.ts';
import type { TinyRelease } from './tiny-release.ts';

/**
 * Everything that runs in an end-to-end test on loopback: the four roles, real agents with tiny nodes, release files.
 */
export class Stack {
  readonly plane: ControlPlane;
  readonly artifacts: ArtifactServer;
  readonly programs: Programs;
  readonly hosts: TinyHost[] = [];
  readonly #stores: Stores;
  readonly #exporter: MetricsExporter;
  readonly #folder = mkdtempSync(join(tmpdir(), 'hoodcloud-hosts-'));

  private constructor(parts: {
    readonly plane: ControlPlane;
    readonly artifacts: ArtifactServer;
    readonly exporter: MetricsExporter;
    readonly programs: Programs;
    readonly stores: Stores;
  }) {
    this.plane = parts.plane;
    this.artifacts = parts.artifacts;
    this.programs = parts.programs;
    this.#exporter = parts.exporter;
    this.#stores = parts.stores;
  }

  /**
   * @param stores the stack takes ownership and disposes of them
   * @param env further settings of every role
   */
  static async open(stores: Stores, env: NodeJS.ProcessEnv = {}): Promise<Stack> {
    const programs = await bundlePrograms();
    const [plane, artifacts, exporter] = await Promise.all([
      ControlPlane.start({ programs, ...stores, env, heartbeatSeconds: 2 }), // keeps the tests short
      ArtifactServer.listen(),
      MetricsExporter.listen(),
    ]);
    return new Stack({ plane, artifacts, exporter, programs, stores });
  }

  /** A host with nothing running on it yet. */
  bareHost(chain: string, name?: string): TinyHost {
    const parts = { plane: this.plane, programs: this.programs, exporter: this.#exporter, folder: this.#folder };
    const host = new TinyHost(parts, chain, name);
    this.hosts.push(host);
    return host;
  }

  /** Starts hosts on the release and waits until each is online and healthy, with a known version. */
  async fleet(chain: string, size: number, release: TinyRelease): Promise<TinyHost[]> {
    const hosts = Array.from({ length: size }, () => this.bareHost(chain));
    await Promise.all(
      hosts.map(async (host) => {
        host.install(release);
        await host.join();
        host.agent.start();
      }),
    );
    await Promise.all(hosts.map((host) => this.untilKnown(host, release)));
    return hosts;
  }

  /** Waits until the control plane shows the node healthy with this version. */
  async untilKnown(host: TinyHost, release: TinyRelease): Promise<void> {
    await until(`${host.name} to be healthy with ${release.version}`, async () => {
      const node = await host.view();
      const running = node.components[0];
      if (running?.binary_version === release.version && node.online && node.state === 'healthy') return true;
      throw new Error(`${node.state}, ${running?.binary_version}\n${host.agent.logTail()}`);
    });
  }

  /** Publishes a release and writes its manifest. @returns the upgrade_id */
  offer(chain: string, release: TinyRelease, fields: ManifestFields = {}): string {
    const url = this.artifacts.publish(`${chain}/${release.version}`, release.content);
    return writeManifest(this.plane.configDir, manifestFor(chain, release, url, fields));
  }

  /** Creates a rollout by hoodctl. @returns its id @throws HoodctlFailed with what the operator saw */
  async create(chain: string, upgradeId: string, ...flags: string[]): Promise<string> {
    const words = ['--chain', chain, '--type', NODE_TYPE, '--upgrade', upgradeId, '--output', 'json', ...flags];
    return (JSON.parse(await this.plane.hoodctl.does('rollout', 'create', ...words)) as RolloutDetail).id;
  }

  /** Calls the API directly, for polling. Operator actions go through hoodctl. */
  async get<Answer>(path: string): Promise<Answer> {
    return this.plane.hoodctl.get<Answer>(path);
  }

  rollout(id: string): Promise<RolloutDetail> {
    return this.get(`/rollouts/${id}`);
  }

  async nodesOf(id: string): Promise<RolloutNodeView[]> {
    return (await this.get<{ items: RolloutNodeView[] }>(`/rollouts/${id}/nodes`)).items;
  }

  /** Waits until the rollout has one of the statuses. */
  untilStatus(id: string, ...statuses: RolloutStatus[]): Promise<RolloutDetail> {
    const probe = async () => {
      const rollout = await this.rollout(id);
      return statuses.includes(rollout.status) && rollout;
    };
    const explain = () => Promise.all([this.rollout(id), this.nodesOf(id)]);
    return untilOrExplain(`rollout ${id} to be ${statuses.join(' or ')}`, probe, explain);
  }

  async dispose(): Promise<void> {
    await Promise.all(this.hosts.map((host) => host.dispose()));
    await this.plane.dispose();
    await Promise.all([this.artifacts.close(), this.#exporter.close()]);
    await this.#stores.dispose();
    this.programs.dispose();
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
