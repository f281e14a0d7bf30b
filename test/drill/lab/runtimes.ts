import { putHome } from '@hoodcloud/testkit/chains/cometbft-host';
import type { Validator } from '@hoodcloud/testkit/chains/cometbft-network';
import { FORKD_ON_HOST, installForkd } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { startEngine } from '@hoodcloud/testkit/docker-lab/docker-host';
import { tarArchive } from '@hoodcloud/testkit/docker-lab/tar-archive';
import type { TestRegistry } from '@hoodcloud/testkit/docker-lab/test-registry';
import type { HostLab } from '@hoodcloud/testkit/host-lab/host-lab';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { type Forkd, pullWithProgram } from './forkd.ts';
import { lastLineOf, type ReleaseSite, type Variant } from './release-site.ts';

const { unit, home, binary } = FORKD_ON_HOST;
export const COMPOSE_FILE = '/srv/chain/docker-compose.yml';

export const FIRST: Variant = { Release: 'v1.0.0' };

/** What an operator does without the product. The strings are shell scripts for the node's host. */
export interface Runtime {
  /** @returns the flags of `hoodctl upgrade` that name it */
  publish(variant: Variant): Promise<string[]>;
  /** Installs and starts the first release. */
  install(host: Host, node: Validator): Promise<void>;
  /** Changes what the next start would run, as `make install` does. @returns the script that takes it back */
  replace(host: Host, variant: Variant): Promise<string>;
  readonly start: string;
  readonly stop: string;
  /** A stop that also removes the container, and the start after it. */
  readonly down?: string;
  readonly up?: string;
  /** It goes on running, but would not start at boot. */
  readonly disable: string;
  readonly enable: string;
  /** From now on, the service manager does not start it again after a crash. */
  readonly neverRestart: string;
  readonly kill: string;
  /** The node dies, and is then kept from starting by itself. */
  readonly failAndDisable: string;
  /** The service manager fails its requests for that long, as while its package is upgraded. */
  restartManager(seconds: number): string;
  /** Ends as soon as the agent keeps the node from starting. */
  readonly awaitHold: string;
}

export function systemd(forkd: Forkd, site: ReleaseSite): Runtime {
  const dropIn = `/run/systemd/system/${unit}.d`;
  const disable = `systemctl disable -q ${unit}`;
  const kill = `systemctl kill -s KILL ${unit} || true`;
  return {
    publish: async (variant) => site.publish('forkd', forkd.content, variant),
    install: async (host, node) => {
      await installForkd(host, node, forkd.path);
      await host.sh(`printf %s '${lastLineOf(FIRST)}' >>${binary}; systemctl start ${unit}`);
    },
    replace: async (host, variant) => {
      await host.sh(`ln ${binary} ${binary}.kept`);
      await host.writeFile(binary, Buffer.concat([forkd.content, Buffer.from(lastLineOf(variant))]), 0o755);
      return `if tail -c 200 ${binary} | grep -qaF ${variant.Release}; then mv ${binary}.kept ${binary}; fi`;
    },
    start: `systemctl start ${unit}`,
    stop: `systemctl stop ${unit}`,
    disable,
    enable: `systemctl enable -q ${unit}`,
    neverRestart: `sed -i 's/^Restart=.*/Restart=no/' /etc/systemd/system/${unit}; systemctl daemon-reload`,
    kill,
    failAndDisable: `mkdir -p ${dropIn}; printf '[Service]\\nRestart=no\\n' >${dropIn}/give-up.conf
      ${disable}; ${kill}
      sleep 1; rm ${dropIn}/give-up.conf; systemctl daemon-reload`,
    restartManager: (seconds) => `timeout ${seconds} sh -c 'while :; do systemctl daemon-reexec; done' || true`,
    awaitHold: `until [ -e /var/lib/hoodcloud/hold/${unit} ]; do sleep 0.01; done`,
  };
}

export async function compose(forkd: Forkd, lab: HostLab, registry: TestRegistry): Promise<Runtime> {
  const { image } = forkd;
  const push = (variant: Variant): Promise<string> => {
    const top = tarArchive([{ name: `${binary.slice(1)}.variant`, content: { file: lastLineOf(variant) } }]);
    return registry.push(`forkd:${variant.Release}`, { ...image, layers: [...image.layers, top] });
  };
  await push(FIRST);
  const first = `${registry.address}/forkd:${FIRST.Release}`;
  const disable = 'docker update --restart=no forkd';
  // Docker would record its own `kill` as a stop by hand.
  const kill = `pid=$(docker inspect -f '{{.State.Pid}}' forkd); [ $pid = 0 ] || kill -KILL $pid`;
  const file = `services:
  forkd:
    image: ${first}
    container_name: forkd
    command: [start, --home, ${home}, --log_no_color]
    network_mode: host
    restart: unless-stopped
    volumes:
      - ${home}:${home}
`;
  return {
    publish: async (variant) => ['--image', await push(variant)],
    install: async (host, node) => {
      await startEngine(lab, host);
      await pullWithProgram(host, first, forkd);
      await putHome(host, node, home, '1000:1000');
      await host.writeFile(COMPOSE_FILE, file);
      await host.must('docker-compose', '-f', COMPOSE_FILE, 'up', '-d');
    },
    replace: async (host, variant) => {
      const reference = await push(variant);
      await host.must('sed', '-i.kept', `s|image: .*|image: ${reference}|`, COMPOSE_FILE);
      return `if grep -qF ${reference} ${COMPOSE_FILE}; then mv ${COMPOSE_FILE}.kept ${COMPOSE_FILE}; fi`;
    },
    start: 'docker start forkd',
    stop: 'docker stop forkd',
    down: `docker-compose -f ${COMPOSE_FILE} down`,
    up: `docker-compose -f ${COMPOSE_FILE} up -d`,
    disable,
    enable: 'docker update --restart=unless-stopped forkd',
    neverRestart: `sed -i '/restart:/d' ${COMPOSE_FILE}; docker-compose -f ${COMPOSE_FILE} up -d`,
    kill,
    failAndDisable: `${disable}; ${kill}`,
    restartManager: (seconds) => `systemctl stop docker.socket docker; sleep ${seconds}; systemctl start docker`,
    awaitHold: `until grep -qs 'heldPolicy": *{' /var/lib/hoodcloud/docker/forkd/service.json; do sleep 0.05; done`,
  };
}
