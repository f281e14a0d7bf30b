import { join } from 'node:path';
import { DEFAULT_PORTS, type Validator } from '@hoodcloud/testkit/chains/cometbft-network';
import { height } from '@hoodcloud/testkit/chains/cometbft-rpc';
import { SdkNetwork } from '@hoodcloud/testkit/chains/sdk-chain-network';
import { TestRegistry } from '@hoodcloud/testkit/docker-lab/test-registry';
import { createLab } from '@hoodcloud/testkit/host-lab/host-lab';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { until } from '@hoodcloud/testkit/until';
import type { Forkd } from './forkd.ts';
import { ReleaseSite } from './release-site.ts';
import { compose, type Runtime, systemd } from './runtimes.ts';
import { installServer, receiveWebhooks, type Server } from './server.ts';

export const CHAIN = 'forkd-1';

/** Other operators' validators, which make blocks without ours. One alone would often commit before ours had voted. */
const OTHERS = ['other-1', 'other-2'];
export const SENTRIES = ['sentry-1', 'sentry-2'];
const OURS = ['validator', 'standby', ...SENTRIES, 'rpc'];
/** It has no node until a disturbance adds one. */
export const SPARE = 'spare';

export interface FleetOptions {
  readonly runtime: 'systemd' | 'compose';
  readonly forkd: Forkd;
  /** Where npm has installed the package. */
  readonly prefix: string;
  /** As CometBFT advises. A node that reaches its peer again while that one is stopping may never dial it afterwards. */
  readonly dialsBothWays: boolean;
  /** Runs on each of our hosts before it joins. @returns further flags for the join line */
  readonly equip: (host: Host, runtime: Runtime) => Promise<string>;
  readonly onNotification: (type: string) => void;
  /** Registers a step of the clean-up, which also follows a failed start. */
  readonly defer: (step: () => unknown) => void;
}

export interface Fleet {
  readonly server: Server;
  readonly runtime: Runtime;
  readonly site: ReleaseSite;
  readonly network: SdkNetwork;
  readonly validatorKey: string;
  readonly others: readonly Host[];
  /** The hosts that have joined. */
  readonly ours: readonly Host[];
  host(name: string): Host;
  addSpare(): Promise<void>;
}

/** A new chain and a new server, and our hosts joined by the join line. */
export async function startFleet(options: FleetOptions): Promise<Fleet> {
  const { forkd, defer } = options;
  const lab = await createLab();
  defer(() => lab.clean());
  const hosts = await Promise.all(
    [...OTHERS, ...OURS, SPARE].map((name) => lab.up(name, { ownUsr: true, binds: [forkd.program] })),
  );
  const site = await ReleaseSite.open(lab.controlAddress);
  const webhooks = await receiveWebhooks(lab.controlAddress, options.onNotification);
  const registry = new TestRegistry({ folder: join(lab.dir, 'registry'), listenAt: lab.controlAddress });
  defer(() => Promise.all([site.close(), webhooks.close(), registry.stop()]));
  const runtime =
    options.runtime === 'systemd'
      ? systemd(forkd, site)
      : await registry.start().then(() => compose(forkd, lab, registry));

  const host = (name: string): Host => hosts.find((one) => one.name === name) as Host;
  const places = hosts.map(({ name, ip }) => ({
    ...{ name, host: ip, ...DEFAULT_PORTS },
    ...(OTHERS.includes(name) ? { stake: 500_000_000 } : { follower: name !== 'validator' }),
    peers: peersOf(name, options.dialsBothWays),
  }));
  const [server, network] = await Promise.all([
    installServer(lab, options.prefix, site, webhooks.url),
    SdkNetwork.create(forkd.program.source, join(lab.dir, 'homes'), places, {
      votingSeconds: 20,
      commitTimeoutMs: 2_000,
    }),
  ]);
  const node = (name: string): Validator => network.validators.find((one) => one.name === name) as Validator;

  const ours: Host[] = [];
  const add = async (name: string): Promise<void> => {
    await runtime.install(host(name), node(name));
    await site.beTrustedBy(host(name), 'hoodcloud-agent');
    const flags = await options.equip(host(name), runtime);
    await until(`a block on ${name}`, async () => (await height(node(name).rpcUrl)) > 1);
    const line = `${server.joinLine} --chain ${CHAIN} ${SENTRIES.includes(name) ? '--node-type sentry' : ''} ${flags}`;
    try {
      await host(name).sh(line);
    } catch (error) {
      // Another disturbance may have stopped the server.
      if (name !== SPARE || !/ECONNREFUSED|Failed to connect/.test(String(error))) throw error;
      await host(name).sh(
        `curl -sk --retry 36 --retry-delay 5 --retry-connrefused https://${server.host.ip}:9090/ca.pem`,
      );
      await host(name).sh(line);
    }
    ours.push(host(name));
  };
  await Promise.all([...OTHERS.map((name) => systemd(forkd, site).install(host(name), node(name))), ...OURS.map(add)]);
  const validatorKey = node('validator').address;
  return {
    server,
    runtime,
    site,
    network,
    validatorKey,
    others: OTHERS.map(host),
    ours,
    host,
    addSpare: () => add(SPARE),
  };
}

function peersOf(name: string, bothWays: boolean): string[] {
  const upstreamOf = (node: string): string[] => (['validator', 'standby'].includes(node) ? SENTRIES : OTHERS);
  return [...OTHERS, ...OURS].filter(
    (other) => other !== name && (upstreamOf(name).includes(other) || (bothWays && upstreamOf(other).includes(name))),
  );
}
