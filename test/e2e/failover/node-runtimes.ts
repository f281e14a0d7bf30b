import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import type { ArtifactServer } from '@hoodcloud/testkit/artifact-server';
import { putHome } from '@hoodcloud/testkit/chains/cometbft-host';
import { programImage } from '@hoodcloud/testkit/chains/program-image';
import { FORKD_ON_HOST, installForkd } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { dockerApiOf, startEngine } from '@hoodcloud/testkit/docker-lab/docker-host';
import { imageHere } from '@hoodcloud/testkit/docker-lab/image-pull';
import type { TestRegistry } from '@hoodcloud/testkit/docker-lab/test-registry';
import type { HostLab } from '@hoodcloud/testkit/host-lab/host-lab';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { until } from '@hoodcloud/testkit/until';
import type { FleetNode } from '../cometbft-fleet.ts';
import type { OfferedVersion } from '../stack/real-chain.ts';

const { unit, home, binary } = FORKD_ON_HOST;

/** What an operator does by hand to a node of the SDK chain. Its home is at the same path under every runtime. */
export interface NodeRuntime {
  /** For agent.yaml. */
  readonly component: object;
  /** Publishes a binary. Each version gets a checksum of its own. */
  publish(version: string, path: string): Promise<OfferedVersion>;
  install(node: FleetNode, release: OfferedVersion, path: string): Promise<void>;
  /** Starts the node, now and at every boot. */
  start(host: Host): Promise<unknown>;
  stop(host: Host): Promise<unknown>;
  /** Kills the node, and its runtime does not restart it. */
  crash(host: Host): Promise<unknown>;
  /** The checksum of what the next start would run. */
  installed(host: Host): Promise<string>;
}

export function underSystemd(artifacts: ArtifactServer): NodeRuntime {
  const buildOf = async (version: string, path: string) => Buffer.concat([await readFile(path), Buffer.from(version)]);
  const dropIn = `/run/systemd/system/${unit}.d/give-up.conf`;
  return {
    component: { install_path: binary, runtime: { type: 'systemd', unit } },
    publish: async (version, path) => {
      const content = await buildOf(version, path);
      const checksum = `sha256:${createHash('sha256').update(content).digest('hex')}`;
      return { version, checksum, url: artifacts.publish(`${version}/forkd`, content) };
    },
    install: async ({ host, validator }, { version }, path) => {
      await installForkd(host, validator, path);
      await host.sh(`printf ${version} >>${binary}`);
    },
    // The agent keeps the unit from starting until it hears that the key's other node has stopped.
    start: (host) =>
      until(`${host.name} to start`, () => host.sh(`systemctl enable --now ${unit}; systemctl is-active ${unit}`)),
    stop: (host) => host.must('systemctl', 'stop', unit),
    crash: async (host) => {
      await host.writeFile(dropIn, '[Service]\nRestart=no\n');
      await host.sh(`systemctl daemon-reload; systemctl kill --kill-who=main -s KILL ${unit}
        until systemctl -q is-failed ${unit}; do sleep 0.1; done; rm ${dropIn}; systemctl daemon-reload`);
    },
    installed: async (host) => `sha256:${(await host.must('sha256sum', binary)).slice(0, 64)}`,
  };
}

export function underDocker(lab: HostLab, registry: TestRegistry): NodeRuntime {
  const name = 'forkd';
  const containerOn = async (host: Host) => (await dockerApiOf(host)).getContainer(name);
  const digestIn = (reference: string) => reference.slice(reference.indexOf('@') + 1);
  return {
    component: { runtime: { type: 'docker', container: name } },
    publish: async (version, path) => {
      const { layers, config } = await programImage(name, path, home);
      const url = await registry.push(`${name}:${version}`, { layers, config: { ...config, Labels: { version } } });
      return { version, url, checksum: digestIn(url) };
    },
    install: async ({ host, validator }, { url }) => {
      await startEngine(lab, host);
      await putHome(host, validator, home, '1000:1000');
      const engine = await dockerApiOf(host);
      await engine.createContainer({
        name,
        Image: await imageHere(engine, url),
        Cmd: ['start', '--home', home, '--log_no_color'],
        HostConfig: { Binds: [`${home}:${home}`], NetworkMode: 'host' },
      });
    },
    start: async (host) => {
      const container = await containerOn(host);
      await container.update({ RestartPolicy: { Name: 'unless-stopped' } });
      await container.start();
    },
    stop: async (host) => (await containerOn(host)).stop(),
    crash: async (host) => {
      const container = await containerOn(host);
      await container.update({ RestartPolicy: { Name: 'no' } });
      // Docker would record its own `kill` as a stop by hand.
      const { Pid, Running } = (await container.inspect()).State;
      if (!Running) throw new Error(`${name} is not running on ${host.name}`);
      await host.sh(`kill -KILL ${Pid}`);
      await container.wait();
    },
    installed: async (host) => digestIn((await (await containerOn(host)).inspect()).Config.Image),
  };
}
