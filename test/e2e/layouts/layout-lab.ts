import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { JoinTokenView, NodeView } from '@hoodcloud/contracts/http/nodes';
import { ArtifactServer } from '@hoodcloud/testkit/artifact-server';
import { AGENT_ON_HOST, installAgent } from '@hoodcloud/testkit/host-lab/agent-on-host';
import { createLab, type HostLab, type HostOptions } from '@hoodcloud/testkit/host-lab/host-lab';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { until } from '@hoodcloud/testkit/until';
import { ControlPlane } from '../stack/control-plane.ts';
import { bundlePrograms } from '../stack/programs.ts';
import { sharedStores } from '../stack/stores.ts';
import { releaseOf } from '../stack/tiny-release.ts';
import { Api } from './api.ts';
import { LayoutChain, NODE_TYPE } from './layout-chain.ts';
import { PageServer } from './page-server.ts';

type Fields = Readonly<Record<string, unknown>>;

/** What a chain's files say, besides its ID and node type. */
export interface ChainFiles {
  /** Fields of profile.yaml. `health` gets waits of one second unless it has its own. */
  readonly profile: Fields & { readonly health: Fields };
  /** Fields of runtime.yaml. The runtime is systemd unless they name another. */
  readonly runtime?: Fields;
  /** Further files by their path in the chain's directory, such as `templates/config.toml.tmpl`. */
  readonly files?: Readonly<Record<string, string>>;
}

export interface HostedNode {
  readonly name: string;
  readonly chain: LayoutChain;
  readonly components: readonly Fields[];
}

/**
 * What a test of a host layout needs: a control plane, systemd hosts and a release server. Open one for each test file,
 * and give each test its own chain.
 */
export class LayoutLab {
  readonly hosts: HostLab;
  /** The first host. Booting it creates the lab's network. */
  readonly host: Host;
  readonly plane: ControlPlane;
  readonly artifacts: ArtifactServer;
  readonly pages: PageServer;
  readonly api: Api;
  readonly #disposers: readonly (() => unknown)[];

  private constructor(
    parts: Pick<LayoutLab, 'hosts' | 'host' | 'plane' | 'artifacts' | 'pages'>,
    disposers: readonly (() => unknown)[],
  ) {
    this.hosts = parts.hosts;
    this.host = parts.host;
    this.plane = parts.plane;
    this.artifacts = parts.artifacts;
    this.pages = parts.pages;
    this.api = new Api(parts.plane);
    this.#disposers = disposers;
  }

  /** @param options those of the first host, and further settings of the control plane */
  static async open(options: HostOptions & { readonly env?: NodeJS.ProcessEnv } = {}): Promise<LayoutLab> {
    const disposers: (() => unknown)[] = [];
    const owned = async <Part>(opening: Promise<Part>, dispose: (part: Part) => unknown): Promise<Part> => {
      const part = await opening;
      disposers.unshift(() => dispose(part));
      return part;
    };
    try {
      const hosts = await owned(createLab(), (lab) => lab.clean());
      const [host, programs, stores] = await Promise.all([
        hosts.up('host1', options),
        owned(bundlePrograms(), (built) => built.dispose()),
        owned(sharedStores(), (opened) => opened.dispose()),
      ]);
      const bind = hosts.controlAddress;
      const { databaseUrl, temporalAddress } = stores;
      const settings = { programs, databaseUrl, temporalAddress, bind, heartbeatSeconds: 2, env: options.env ?? {} };
      const plane = await owned(ControlPlane.start(settings), (started) => started.dispose());
      const artifacts = await owned(ArtifactServer.listen(bind), (server) => server.close());
      const pages = await owned(PageServer.listen(bind), (server) => server.close());
      return new LayoutLab({ hosts, host, plane, artifacts, pages }, disposers);
    } catch (error) {
      for (const dispose of disposers) await dispose();
      throw error;
    }
  }

  /** Serves a release file. */
  publish(name: string, content: Buffer): { readonly url: string; readonly checksum: string } {
    return { url: this.artifacts.publish(name, content), checksum: releaseOf(name, content).checksum };
  }

  /** Writes a chain's files into the control plane's config directory, or replaces them. */
  chain(id: string, { profile, runtime = {}, files = {} }: ChainFiles): LayoutChain {
    const health = { health_wait_seconds: 1, stable_seconds: 1, ...profile.health };
    const all = {
      ...files,
      'runtime.yaml': JSON.stringify({ runtime: { type: 'systemd' }, ...runtime }, null, 2), // JSON is YAML too
      'profile.yaml': JSON.stringify({ chain_profile_id: id, node_types: [NODE_TYPE], ...profile, health }, null, 2),
    };
    for (const [name, content] of Object.entries(all)) {
      const path = join(this.plane.configDir, id, name);
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, content);
    }
    return new LayoutChain(id, this.plane.configDir, this.api);
  }

  /** An agent.yaml for this lab with the given fields, usually `components`. */
  agentFile(fields: Fields): string {
    const common = {
      control_plane: { address: this.plane.gateway },
      state_dir: AGENT_ON_HOST.stateDir,
      allow_http_hosts: [this.hosts.controlAddress],
    };
    return JSON.stringify({ ...common, ...fields }, null, 2);
  }

  /** Registers a node. @returns its join token */
  async register(name: string, chain: LayoutChain): Promise<string> {
    const body = { name, chain_profile_id: chain.id, node_type: NODE_TYPE };
    const { id } = await this.api.post<NodeView>('/nodes', body);
    return (await this.api.post<JoinTokenView>(`/nodes/${id}/join-token`)).join_token;
  }

  /** Installs the agent with these agent.yaml fields, joins as a node named after the host, and waits for health. */
  async join(host: Host, chain: LayoutChain, fields: Fields): Promise<NodeView> {
    await installAgent(host, this.agentFile(fields), await this.register(host.name, chain));
    return this.untilNode(host.name).catch(async (error: unknown) => {
      throw new Error(await host.must('journalctl', '-u', AGENT_ON_HOST.unit, '-n', '30'), { cause: error });
    });
  }

  /** Like `join`, for one agent with several nodes. Each has the same name locally and in the control plane. */
  async joinNodes(host: Host, nodes: readonly HostedNode[]): Promise<NodeView[]> {
    const { program, config, unit } = AGENT_ON_HOST;
    const [first, ...others] = nodes;
    const file = (some: readonly HostedNode[]): string =>
      this.agentFile({ nodes: some.map(({ name, components }) => ({ name, components })) });
    if (first !== undefined) await installAgent(host, file([first]), await this.register(first.name, first.chain));
    await host.writeFile(config, file(nodes));
    for (const { name, chain } of others) {
      await host.must('node', program, 'join', '--node', name, '--token', await this.register(name, chain));
    }
    await host.must('systemctl', 'restart', unit);
    return Promise.all(nodes.map(({ name }) => this.untilNode(name)));
  }

  /** Waits until the control plane shows the node like this; by default healthy, with a health reading. */
  untilNode(name: string, wanted: (node: NodeView) => boolean = isHealthy): Promise<NodeView> {
    const poll = async (): Promise<NodeView> => {
      const node = await this.api.node(name);
      if (wanted(node)) return node;
      throw new Error(JSON.stringify(node));
    };
    return until(`the expected state of ${name}`, () => this.api.paced(poll), 120_000);
  }

  async dispose(): Promise<void> {
    for (const dispose of this.#disposers) await dispose();
  }
}

function isHealthy({ online, state, application_health }: NodeView): boolean {
  return online && state === 'healthy' && application_health === 'ok';
}

/** Runs `hoodcloud-agent` on a host. Its exit code is a value. */
export function agentCommand(host: Host, ...words: string[]): ReturnType<Host['exec']> {
  return host.exec('node', AGENT_ON_HOST.program, ...words);
}
