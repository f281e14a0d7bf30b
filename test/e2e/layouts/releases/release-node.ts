import { checksumOf } from '@hoodcloud/agent/host/file-hash';
import type { NodeComponentView } from '@hoodcloud/contracts/http/nodes';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import type { LayoutChain, Outcome } from '../layout-chain.ts';
import type { LayoutLab } from '../layout-lab.ts';

type Fields = Readonly<Record<string, unknown>>;

export const PORT = 7001;

export interface ReleaseNodeOptions {
  readonly installPath: string;
  /** The content of the file there, which the profile knows as `v1`. */
  readonly v1: Buffer;
  /** Default: the port. */
  readonly args?: string;
  /** Further lines of the unit's `[Service]` section, and further fields of the component and of runtime.yaml. */
  readonly service?: string;
  readonly component?: Fields;
  readonly runtime?: Fields;
  readonly metricsPath?: string;
}

/** A node under systemd that is alone on its host and its chain, and is judged by its own metrics page. */
export class ReleaseNode {
  readonly chain: LayoutChain;
  readonly #lab: LayoutLab;
  readonly #host: Host;
  readonly #url: string;

  private constructor(lab: LayoutLab, host: Host, chain: LayoutChain, url: string) {
    this.chain = chain;
    this.#lab = lab;
    this.#host = host;
    this.#url = url;
  }

  /** Starts the installed files as the user `nobody`, and joins the agent. */
  static async start(lab: LayoutLab, host: Host, options: ReleaseNodeOptions): Promise<ReleaseNode> {
    const { installPath, v1, args = PORT, service = '', metricsPath = '/metrics' } = options;
    const unit = `[Service]\nUser=nobody\nExecStart=${installPath} ${args}\nRestart=on-failure\nRestartSec=3\n${service}\n`;
    await host.writeFile('/etc/systemd/system/node.service', unit);
    await host.sh('mkdir -p /var/lib/node; systemctl daemon-reload; systemctl start node.service');
    const expression = 'metrics.height > 0.0';
    const chain = lab.chain(host.name, {
      profile: {
        binaries: [{ name: 'node', known_versions: [{ version: 'v1', checksum: checksumOf(v1) }] }],
        health: { healthy_expression: expression, synced_expression: expression, height_metric: 'height' },
      },
      runtime: { budgets: { verify_seconds: 300, install_seconds: 120 }, ...options.runtime },
    });
    const component = {
      binary_name: 'node',
      install_path: installPath,
      data_dir: '/var/lib/node',
      metrics_url: `http://127.0.0.1:${PORT}${metricsPath}`,
      runtime: { type: 'systemd', unit: 'node.service' },
      ...options.component,
    };
    await lab.join(host, chain, { components: [component] });
    const node = new ReleaseNode(lab, host, chain, `http://${host.ip}:${PORT}${metricsPath}`);
    await node.untilComponent(({ binary_version }) => binary_version === 'v1');
    return node;
  }

  publish(name: string, content: Buffer): { readonly url: string; readonly checksum: string } {
    return this.#lab.publish(`${this.chain.id}/${name}`, content);
  }

  offer(version: string, content: Buffer, fields: Fields = {}): string {
    const { url, checksum } = this.publish(version, content);
    return this.chain.offer(version, { binary_name: 'node', target_url: url, target_checksum: checksum, ...fields });
  }

  upgrade(version: string, content: Buffer, fields: Fields = {}): Promise<Outcome> {
    return this.chain.upgrade(this.offer(version, content, fields));
  }

  /** Rolls back while the host cannot reach the release server. @returns the rollout's status and the node's summary */
  async rollBackOffline(outcome: Outcome): Promise<string> {
    const { port } = new URL(this.#lab.artifacts.origin);
    await this.#host.cut(['-p', 'tcp', '--dport', port]);
    try {
      const { rollout, summary } = await this.chain.rollBack(outcome);
      return `${rollout.status}: ${summary}`;
    } finally {
      await this.#host.heal();
    }
  }

  /** What the node says about itself. */
  async metrics(): Promise<Record<string, number>> {
    const lines = (await (await fetch(this.#url)).text()).trim().split('\n');
    return Object.fromEntries(lines.map((line) => [line.split(' ')[0], Number(line.split(' ')[1])]));
  }

  /** Changes with every start. */
  invocation(): Promise<string> {
    return this.#host.must('systemctl', 'show', '--property=InvocationID', 'node.service');
  }

  async untilComponent(wanted: (component: NodeComponentView) => boolean): Promise<void> {
    await this.#lab.untilNode(this.#host.name, ({ components }) => components.some(wanted));
  }

  /** Waits until the fleet shows this version, without drift. */
  untilVersion(version: string): Promise<void> {
    return this.untilComponent(
      (seen) =>
        seen.binary_version === version && seen.drift === null && seen.running_checksum === seen.installed_checksum,
    );
  }
}
