import { existsSync } from 'node:fs';
import { findOnPath } from '../../bootstrap/paths.mjs';
import { runCollected } from '../../bootstrap/run-command.mjs';
import { step } from '../../bootstrap/step.mjs';
import { isFullRun } from './full-run.mjs';

/** Debian packages that the browser tests need, including a font. */
const WEB_PACKAGES = {
  'chromium-headless-shell': 'chromium-headless-shell',
  'fonts-dejavu-core': '/usr/share/fonts/truetype/dejavu/DejaVuSans.ttf',
};

/** Tests sign and pack releases with the real tools. */
const RELEASE_PACKAGES = {
  gpg: 'gpg',
  'gpg-agent': 'gpg-agent',
  gpgv: 'gpgv',
  minisign: 'minisign',
  openssl: 'openssl',
  bzip2: 'bzip2',
  zstd: 'zstd',
  'xz-utils': 'xz',
  zip: 'zip',
};

/**
 * The tiers in the order they run; vitest.config.ts has a project of the same name for each (docs/testing.md).
 * Tiers that run real chains come last, so that those are built meanwhile.
 */
export const TIERS = {
  unit: {
    what: 'pure rules and everything that needs no server',
    stores: false,
    hosts: false,
    packages: RELEASE_PACKAGES,
  },
  db: { what: 'real Postgres', stores: true, hosts: false },
  workflow: { what: 'real Temporal server and Postgres', stores: true, hosts: false },
  web: { what: 'the dashboard in a real browser', stores: true, hosts: false, packages: WEB_PACKAGES },
  crash: { what: 'upgrades under crashes and power, disk and network faults', stores: true, hosts: true },
  host: { what: 'agent and adapters on real systemd hosts', stores: true, hosts: true, chains: ['cometbft'] },
  e2e: {
    what: 'all roles, real agents, a live chain',
    stores: true,
    hosts: true,
    chains: ['cometbft', 'sdk'],
    chainsOfFullRun: ['geth'],
  },
};

/** Debian package → a binary or file that it installs. The host and Docker labs need these. */
const DEBIAN_PACKAGES = {
  systemd: '/lib/systemd/systemd',
  dbus: 'dbus-daemon',
  iproute2: 'ip',
  iptables: 'iptables',
  'util-linux': 'nsenter',
  strace: 'strace',
  xfsprogs: 'mkfs.xfs',
  'btrfs-progs': 'mkfs.btrfs',
  'busybox-static': 'busybox',
  procps: 'ps',
  'docker.io': 'dockerd',
  'docker-registry': 'docker-registry',
  'docker-compose': 'docker-compose',
  podman: 'podman',
  prometheus: 'promtool',
};

/** The same for the nodes and tools that only the long tests build and run. */
const FULL_RUN_PACKAGES = {
  litecoind: 'litecoind',
  monero: 'monerod',
  haproxy: '/usr/sbin/haproxy',
  gcc: 'gcc',
  'g++': 'g++',
  make: 'make',
  curl: 'curl',
  'libc6-dev': '/usr/include/stdio.h',
  maven: 'mvn',
  'ansible-core': 'ansible-playbook',
  'openssh-client': 'ssh-keygen',
};

/** The same for the servers that tests start. */
const SERVER_PACKAGES = {
  'nats-server': 'nats-server',
  pgbouncer: '/usr/sbin/pgbouncer',
  openssl: 'openssl',
  curl: 'curl',
};

/**
 * Installs what a tier needs with apt, if we are allowed to.
 * @returns {Promise<string | undefined>} why the tier can't run on this machine, or undefined when it can
 */
export async function prepareTier(tier) {
  const { hosts, packages = SERVER_PACKAGES } = TIERS[tier];
  if (!hosts) return preparePackages(packages);
  if (process.platform !== 'linux')
    return 'it boots real systemd hosts, which needs Linux; run it in a Debian VM or container.';
  if (process.getuid() !== 0)
    return 'it boots real systemd hosts, which needs root; run it as root on a Debian machine kept for tests.';
  const long = isFullRun(process.env) ? FULL_RUN_PACKAGES : {};
  const missing = missingPackages({ ...DEBIAN_PACKAGES, ...SERVER_PACKAGES, ...RELEASE_PACKAGES, ...long });
  const canInstall = findOnPath('apt-get') !== undefined;
  if (missing.length > 0 && !canInstall)
    return `these packages are missing, and apt-get is not available: ${missing.join(', ')}.`;
  return missing.length > 0 ? installPackages(missing) : undefined;
}

/**
 * @param {string} tier
 * @returns {string[]} the chains whose binaries the tier runs on this machine
 */
export function chainsOf(tier) {
  if (process.platform !== 'linux' || process.getuid() !== 0) return [];
  const { chains = [], chainsOfFullRun = [] } = TIERS[tier];
  return isFullRun(process.env) ? [...chains, ...chainsOfFullRun] : chains;
}

/** Installs the packages if we are allowed to. Otherwise a test that needs one fails with its own message. */
export async function preparePackages(packages) {
  const missing = missingPackages(packages);
  const mayInstall = process.platform === 'linux' && process.getuid() === 0 && findOnPath('apt-get') !== undefined;
  if (missing.length === 0 || !mayInstall) return undefined;
  return installPackages(missing);
}

function missingPackages(packages) {
  return Object.entries(packages)
    .filter(([, proof]) => (proof.startsWith('/') ? !existsSync(proof) : !findOnPath(proof)))
    .map(([name]) => name);
}

async function installPackages(names) {
  const env = { ...process.env, DEBIAN_FRONTEND: 'noninteractive' };
  return step(`Installing ${names.join(', ')} with apt-get`, '10-30 s', async () => {
    const update = await runCollected('apt-get', ['update', '-qq'], { env });
    const install = await runCollected('apt-get', ['install', '-y', '-qq', '--no-install-recommends', ...names], {
      env,
    });
    if (install.code === 0) return undefined;
    console.error(update.output + install.output);
    return `apt-get could not install ${names.join(', ')} (see above); install them manually and run this again.`;
  });
}
