import { execFile } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { chmodSync, mkdtempSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { Page } from '@hoodcloud/contracts/common/fields';
import type { NodeView } from '@hoodcloud/contracts/http/nodes';
import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { allFree } from '@hoodcloud/controlplane/embedded/child-server';
import type { ArtifactServer } from '@hoodcloud/testkit/artifact-server';
import { bundledProgram } from '@hoodcloud/testkit/bundled-program';
import { until } from '@hoodcloud/testkit/until';
import { ensureToolchain } from '../../tools/agent-package/toolchain.mjs';
import { ROOT } from '../../tools/bootstrap/paths.mjs';
import { checkOutRelease, type Release } from '../../tools/compat/release-tree.ts';
import type { Hoodctl } from '../e2e/stack/hoodctl.ts';
import type { TinyHost } from '../e2e/stack/tiny-host.ts';
import type { TinyBehaviour } from '../e2e/stack/tiny-release.ts';
import { builtProgram, DevPlane, type Program, runServerCommand, sourceProgram } from './dev-plane.ts';
import { HeightExporter } from './height-exporter.ts';
import { PatientHoodctl } from './patient-hoodctl.ts';

const POLL_MS = 500;

/** The release's own test fixtures write the config files, so these are in its format whatever today's fixtures do. */
type Fixtures = typeof import('../e2e/stack/chain-folder.ts') &
  typeof import('../e2e/stack/tiny-host.ts') &
  typeof import('../e2e/stack/tiny-release.ts');

/** An installation of a release whose control plane and agents can be upgraded to today's code. Its hoodctl stays old. */
export class Installation {
  readonly exporter = new HeightExporter();
  readonly #folder = mkdtempSync(join(tmpdir(), 'hoodcloud-compat-'));
  readonly #dataDir = join(this.#folder, 'data');
  readonly #agent = join(this.#folder, 'hoodcloud-agent.mjs');
  readonly #node = join(this.#folder, 'node');
  readonly #hosts: TinyHost[] = [];
  #releaseProgram: Program = [];
  #disposeRelease = (): void => undefined;
  #ports: number[] = [];
  #fixtures!: Fixtures;
  plane!: DevPlane;
  hoodctl!: Hoodctl;

  async startRelease(release: Release): Promise<void> {
    chmodSync(this.#folder, 0o755); // Postgres runs as its own user
    const { root, dispose } = await checkOutRelease(release);
    this.#disposeRelease = dispose;
    // The build of 0.1.0 has no `dev` role.
    this.#releaseProgram = release === '0.1.0' ? sourceProgram(root) : await builtProgram(root);
    const fixtures = ['chain-folder', 'tiny-host', 'tiny-release'].map(
      (name) => import(join(root, `test/e2e/stack/${name}.ts`)),
    );
    this.#fixtures = Object.assign({}, ...(await Promise.all(fixtures)));
    // On today's Node these agents cannot use TLS to an IP address. Their binaries hold this one.
    symlinkSync((await ensureToolchain(process.arch)).node, this.#node);
    await this.exporter.listen();
    this.#ports = await lastingPorts();
    this.plane = new DevPlane(this.#releaseProgram, this.#dataDir, this.#ports);
    const cli = join(this.#folder, 'hoodctl.mjs');
    // These releases exit if Temporal does during their start. Today's code gets no second try.
    const starting = this.plane.start().catch((error: unknown) => {
      console.warn(`Release ${release} is started again. ${error}`);
      return this.plane.stop().then(() => this.plane.start());
    });
    await Promise.all([bundle(root, 'cli', cli), bundle(root, 'agent', this.#agent), starting]);
    this.hoodctl = new PatientHoodctl([process.execPath, cli], {
      url: this.plane.state.url,
      apiKey: this.plane.state.api_key,
    });
  }

  /**
   * The agents keep running and reconnect by themselves.
   * @param from `backup`: the release saves a backup, and today's code restores it into an empty directory
   */
  async upgradeControlPlane(from: 'data directory' | 'backup' = 'data directory'): Promise<void> {
    const program = await builtProgram(ROOT);
    await this.plane.stop();
    if (from === 'backup') {
      const backup = join(this.#folder, 'backup.tar.gz');
      await runServerCommand(this.#releaseProgram, this.#dataDir, 'backup', backup);
      rmSync(this.#dataDir, { recursive: true });
      await runServerCommand(program, this.#dataDir, 'restore', backup);
    }
    this.plane = new DevPlane(program, this.#dataDir, this.#ports);
    await this.plane.start();
  }

  /**
   * Replaces the program and restarts these agents, as a package upgrade does. Nodes and their supervisors keep
   * running.
   */
  async upgradeAgents(hosts: readonly TinyHost[]): Promise<void> {
    writeFileSync(`${this.#agent}.new`, await bundledProgram('agent'));
    await Promise.all(hosts.map(({ agent }) => agent.stop()));
    renameSync(`${this.#agent}.new`, this.#agent);
    rmSync(this.#node);
    symlinkSync(process.execPath, this.#node);
    const restarted = new Date();
    for (const { agent } of hosts) agent.start();
    await this.untilReporting(hosts, restarted);
  }

  /** A chain whose hosts have joined and are healthy on v1. @param types of its first hosts; the others are validators */
  async addChain(chain: string, size: number, types: readonly string[] = []): Promise<TinyHost[]> {
    const { NODE_TYPE, TinyHost, tinyRelease, writeChain } = this.#fixtures;
    const { config_dir, gateway } = this.plane.state;
    writeChain(config_dir, chain, { known: [tinyRelease('v1')] });
    const profileFile = join(config_dir, chain, 'profile.yaml');
    const profile = JSON.parse(readFileSync(profileFile, 'utf8'));
    writeFileSync(profileFile, JSON.stringify({ ...profile, node_types: [...new Set([NODE_TYPE, ...types])] }));
    const parts = {
      plane: { gateway, hoodctl: this.hoodctl },
      programs: { agent: [this.#node, this.#agent] },
      exporter: this.exporter,
      folder: this.#folder,
    } as unknown as ConstructorParameters<typeof TinyHost>[0];
    const hosts = Array.from({ length: size }, (_, index) => new TinyHost(parts, chain, `${chain}-${index}`));
    this.#hosts.push(...hosts);
    for (const [index, host] of hosts.entries()) {
      host.install(tinyRelease('v1'));
      const type = types[index];
      if (type === undefined) await host.join();
      else await host.agentDoes('join', '--token', await this.hoodctl.register(host.name, chain, type));
      host.agent.start();
    }
    await this.untilReporting(hosts, new Date());
    return hosts;
  }

  /** Publishes v2 and starts its rollout. @returns the rollout's id */
  async rollOut(chain: string, server: ArtifactServer, behaviour: TinyBehaviour, ...flags: string[]): Promise<string> {
    const { manifestFor, NODE_TYPE, tinyRelease, writeManifest } = this.#fixtures;
    const release = tinyRelease('v2', behaviour);
    const url = server.publish(`${chain}/v2`, release.content);
    const upgrade = writeManifest(this.plane.state.config_dir, manifestFor(chain, release, url));
    const words = ['--chain', chain, '--type', NODE_TYPE, '--upgrade', upgrade, ...flags];
    const { id } = await this.hoodctl.asks<RolloutDetail>('rollout', 'create', ...words);
    await this.hoodctl.does('rollout', 'start', id);
    return id;
  }

  /** Writes a file for hoodctl to read. JSON is YAML too. @returns its path */
  writeFile(name: string, content: object): string {
    const file = join(this.#folder, name);
    writeFileSync(file, JSON.stringify(content));
    return file;
  }

  async nodesOf(rollout: string): Promise<RolloutNodeView[]> {
    return (await this.hoodctl.get<Page<RolloutNodeView>>(`/rollouts/${rollout}/nodes`)).items;
  }

  untilStatus(id: string, ...statuses: string[]): Promise<RolloutDetail> {
    return poll(`rollout ${id} to be ${statuses.join(' or ')}`, async () => {
      const rollout = await this.hoodctl.get<RolloutDetail>(`/rollouts/${id}`);
      if (statuses.includes(rollout.status)) return rollout;
      throw new Error(JSON.stringify({ rollout, nodes: await this.nodesOf(id) }));
    });
  }

  /** Waits until each host is healthy by a heartbeat later than `since`. */
  async untilReporting(hosts: readonly TinyHost[], since: Date): Promise<void> {
    for (const { name, agent } of hosts) {
      await poll(`${name} to report as healthy`, async () => {
        const node = (await this.hoodctl.get<Page<NodeView>>('/nodes')).items.find((it) => it.name === name);
        const reported = new Date(node?.last_heartbeat_at ?? 0) > since;
        if (reported && node?.state === 'healthy' && node.components[0]?.binary_version) return true;
        throw new Error(`${JSON.stringify(node)}\n${agent.logTail()}`);
      });
    }
  }

  async dispose(): Promise<void> {
    await Promise.allSettled(this.#hosts.map((host) => host.dispose()));
    await this.plane?.stop();
    this.exporter.close();
    this.#disposeRelease();
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

async function bundle(root: string, program: 'cli' | 'agent', file: string): Promise<void> {
  await promisify(execFile)(process.execPath, [join(root, 'tools/build/bundle-program.mjs'), program, file]);
}

/** `until` at a slower pace: seven rollouts are polled at once, and one process runs every role. */
export function poll<T>(what: string, probe: () => Promise<T | false>): Promise<T> {
  return until(what, () => sleep(POLL_MS).then(probe));
}

/** Three ports below the range for outgoing connections, so that none is taken while the control plane is replaced. */
async function lastingPorts(): Promise<number[]> {
  for (;;) {
    const first = randomInt(10_000, 20_000);
    const ports = [first, first + 1, first + 2];
    if (await allFree(ports)) return ports;
  }
}
