import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { TINY_NODE_SCRIPT, type TinyBehaviour, tinyRelease } from '../stack/tiny-release.ts';
import type { LayoutChain } from './layout-chain.ts';
import type { ChainFiles, LayoutLab } from './layout-lab.ts';

/** The release that every tiny service starts with. */
export const V1 = tinyRelease('v1');

export interface TinyServiceOptions {
  /** Names its unit and its user. Its home is `/srv/NAME`. */
  readonly name: string;
  /** Default: `/srv/NAME/bin/NAME`. V1 is installed there unless the file exists. */
  readonly installPath?: string;
  /** Default: `/srv/NAME/data`. */
  readonly dataDir?: string;
  /** Turns the node's command line into that of the unit, for a wrapper. */
  readonly execStart?: (command: string) => string;
  /** Further lines of the unit's `[Service]` section. */
  readonly settings?: string;
}

/** A tiny node that runs as a systemd unit on a lab host. */
export interface TinyService {
  readonly unit: string;
  readonly dataDir: string;
  /** The node refuses to start if this file contains `refused`. */
  readonly configFile: string;
  /** Its entry in agent.yaml's `components`. The metric is `tiny_height`. */
  readonly component: Readonly<Record<string, unknown>>;
  height(): number;
  /** The release of each successful start, such as `v1 runs`, oldest first. */
  starts(): string[];
}

/** Installs and starts a tiny node with its own user. Like a database, it keeps a lock file open for writing. */
export async function startTinyService(
  lab: Pick<LayoutLab, 'pages'>,
  host: Host,
  options: TinyServiceOptions,
): Promise<TinyService> {
  const { name, execStart = (command) => command, settings = '' } = options;
  const home = `/srv/${name}`;
  const { installPath = `${home}/bin/${name}`, dataDir = `${home}/data` } = options;
  const [unit, configFile] = [`${name}.service`, `${home}/config/node.conf`];
  await host.writeFile(`${home}/node.sh`, `exec 9>>"$1/LOCK"\n${TINY_NODE_SCRIPT}`);
  await host.writeFile(`${home}/v1`, V1.content, 0o755);
  await host.writeFile(
    `/etc/systemd/system/${unit}`,
    `[Service]
User=${name}
ExecStart=${execStart(`${installPath} ${home}/node.sh ${dataDir} ${configFile}`)}
Restart=on-failure
${settings}
[Install]
WantedBy=multi-user.target
`,
  );
  await host.sh(`flock /run/useradd.lock useradd -r ${name}
    install -d -o ${name} ${dataDir} ${home}/config
    echo 'peers = 10' >${configFile}
    [ -e ${installPath} ] || install -D ${home}/v1 ${installPath}
    systemctl enable -q --now ${unit}`);
  const read = (file: string): string => readFileSync(join(host.root, dataDir, file), 'utf8').trimEnd();
  const height = (): number => Number(read('height'));
  const component = {
    binary_name: name,
    install_path: installPath,
    data_dir: dataDir,
    config_roots: [`${home}/config`],
    metrics_url: lab.pages.serve(() => `tiny_height ${height()}\n`),
    runtime: { type: 'systemd', unit },
  };
  return { unit, dataDir, configFile, component, height, starts: () => read('starts').split('\n') };
}

/** The files of a chain whose binaries are tiny nodes on V1. */
export function tinyChain(binaries: readonly string[], health: Readonly<Record<string, unknown>> = {}): ChainFiles {
  const known_versions = [{ version: V1.version, checksum: V1.checksum }];
  return {
    profile: {
      binaries: binaries.map((name) => ({ name, known_versions })),
      health: {
        healthy_expression: 'metrics.tiny_height > 0.0',
        synced_expression: 'metrics.tiny_height > 0.0',
        height_metric: 'tiny_height',
        ...health,
      },
    },
  };
}

/** Publishes a tiny release with its manifest. @returns the upgrade ID, which is the version */
export function offerTiny(
  lab: LayoutLab,
  chain: LayoutChain,
  release: { readonly binary: string; readonly version: string; readonly behaviour?: TinyBehaviour },
  fields: Readonly<Record<string, unknown>> = {},
): string {
  const { binary, version, behaviour } = release;
  const { url, checksum } = lab.publish(`${chain.id}/${version}`, tinyRelease(version, behaviour).content);
  return chain.offer(version, { binary_name: binary, target_url: url, target_checksum: checksum, ...fields });
}
