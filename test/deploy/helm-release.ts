import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { promisify } from 'node:util';
import type { Hoodctl } from '../e2e/stack/hoodctl.ts';
import type { Stores } from '../e2e/stack/stores.ts';
import type { Deployment } from './deployed-fleet.ts';

export const IMAGE = 'lab.invalid/hoodcloud-controlplane';
/** As in cluster.sh. */
const NODE_ADDRESS = '198.18.18.1';
const SERVICE_ADDRESSES = Array.from({ length: 30 }, (_, index) => `IP:198.18.18.${225 + index}`);

const run = async (program: string, ...args: string[]) => (await promisify(execFile)(program, args)).stdout;
export const kubectl = (...args: string[]) => run('kubectl', '--namespace', 'hoodcloud', ...args);

/** The chart, installed as the manual says in the cluster of cluster.sh. */
export class HelmRelease implements Deployment {
  readonly #folder: string;
  readonly chains: string;
  readonly authority: string;
  apiUrl = '';
  gateway = '';
  #values: object = {};

  constructor(folder: string) {
    this.#folder = folder;
    this.chains = join(folder, 'chains');
    this.authority = join(folder, 'gateway.crt');
    mkdirSync(this.chains);
  }

  async install(stores: Stores, tag: string): Promise<void> {
    const database = new URL(stores.databaseUrl);
    await this.#createSecrets(database.password || 'unused');
    database.password = '';
    database.host = await offerToPods(database.host);
    this.#values = {
      postgres: { url: database.href },
      temporal: { address: await offerToPods(stores.temporalAddress) },
      manualRollouts: 'allow',
      // Helm would wait for a load balancer, and this cluster has none.
      gateway: { service: { type: 'ClusterIP' } },
    };
    await this.upgrade(tag);
    const address = (role: string) => kubectl('get', `service/hoodcloud-${role}`, '-o', 'jsonpath={.spec.clusterIP}');
    this.apiUrl = `http://${await address('api')}`;
    this.gateway = `${await address('gateway')}:9090`;
  }

  /** Applies the image and the chain files, and waits until every pod is replaced. */
  async upgrade(tag: string): Promise<void> {
    const paths = readdirSync(this.chains, { recursive: true }).filter((path) => path.endsWith('.yaml'));
    const files = Object.fromEntries(paths.map((path) => [path, readFileSync(join(this.chains, path), 'utf8')]));
    const values = join(this.#folder, 'values.json');
    writeFileSync(values, JSON.stringify({ ...this.#values, image: { repository: IMAGE, tag }, chains: { files } }));
    const flags = ['--install', '--namespace=hoodcloud', `--values=${values}`, '--wait', '--timeout=10m'];
    await run('helm', 'upgrade', 'hoodcloud', 'deploy/helm', ...flags);
    await kubectl('rollout', 'status', 'deployments');
  }

  createApiKey(): Promise<string> {
    return kubectl('exec', 'deploy/hoodcloud-api', '--', '/usr/bin/node', 'hoodcloud.mjs', 'create-api-key', 'test');
  }

  addManifest(manifest: object, hoodctl: Hoodctl): Promise<string> {
    const file = join(this.#folder, 'manifest.yaml');
    writeFileSync(file, JSON.stringify(manifest));
    return hoodctl.does('manifest', 'push', file);
  }

  async pods(): Promise<{ name: string; role: string; image: string; ready: boolean; restarts: number }[]> {
    const { items } = JSON.parse(await kubectl('get', 'pods', '-o', 'json'));
    return items.map(({ metadata, spec, status }) => ({
      name: metadata.name,
      role: spec.containers[0].name,
      image: spec.containers[0].image,
      ready: status.containerStatuses?.[0].ready === true && !metadata.deletionTimestamp,
      restarts: status.containerStatuses?.[0].restartCount ?? 0,
    }));
  }

  async #createSecrets(password: string): Promise<void> {
    await kubectl('create', 'namespace', 'hoodcloud');
    await kubectl('label', 'namespace', 'hoodcloud', 'pod-security.kubernetes.io/enforce=restricted');
    const literals = [`database-password=${password}`, `payload-key=${randomBytes(32).toString('base64')}`];
    await kubectl('create', 'secret', 'generic', 'hoodcloud', ...literals.map((text) => `--from-literal=${text}`));
    const key = join(this.#folder, 'gateway.key');
    const subject = ['-subj', '/CN=gateway', '-addext', `subjectAltName=${SERVICE_ADDRESSES.join()}`];
    await run('openssl', 'req', '-x509', '-nodes', ...subject, '-keyout', key, '-out', this.authority);
    await kubectl('create', 'secret', 'tls', 'hoodcloud-gateway-tls', '--cert', this.authority, '--key', key);
  }
}

/** Relays a port of the node to a server on loopback. @returns the host and port for pods */
async function offerToPods(address: string): Promise<string> {
  const [host, port] = address.split(':');
  const relay = createServer({ noDelay: true }, (pod) => {
    pipeline(pod, connect({ host, port: Number(port), noDelay: true }), pod, () => pod.destroy());
  });
  await once(relay.listen(Number(port), NODE_ADDRESS), 'listening');
  return `${NODE_ADDRESS}:${port}`;
}
