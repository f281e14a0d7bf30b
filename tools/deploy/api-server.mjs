import { spawn } from 'node:child_process';
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { openSync, readFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { condaProgram } from '../bootstrap/conda-program.mjs';
import { findOnPath } from '../bootstrap/paths.mjs';
import { SetupError } from '../bootstrap/setup-error.mjs';

const PACKAGES = {
  helm: { name: 'kubernetes-helm', oldest: '3.14' },
  etcd: { name: 'etcd', oldest: '3.4' },
  'kube-apiserver': { name: 'kubernetes-server', oldest: '1.30' },
  kubelet: { name: 'kubernetes-node', oldest: '1.30' },
  kubectl: { name: 'kubernetes-client', oldest: '1.30' },
};
const READY_WITHIN_MS = 600_000;

/**
 * A program from the PATH, or else from conda-forge.
 * @param {keyof typeof PACKAGES} program
 */
export async function kubernetesProgram(program) {
  const path = findOnPath(program) ?? (await condaProgram({ ...PACKAGES[program], program }));
  if (path) return path;
  throw new SetupError(`${program} is not on PATH.`, 'install it, or install micromamba, which fetches it.');
}

/**
 * Runs `work` against a real Kubernetes API server on loopback. It has no controllers and no nodes, so it validates,
 * admits and stores objects, but runs no pod.
 * @param {string} folder for its data
 * @param {(server: { kubeconfig: string, call: (method: string, path: string, body?: object) => Promise<any> }) => Promise<void>} work
 */
export async function withApiServer(folder, work) {
  const [etcd, apiServer] = [await kubernetesProgram('etcd'), await kubernetesProgram('kube-apiserver')];
  const [client, peer, port] = await freePorts(3);
  const [store, peers, url] = [`http://127.0.0.1:${client}`, `http://127.0.0.1:${peer}`, `https://127.0.0.1:${port}`];
  const token = randomBytes(16).toString('hex');
  const file = (name, content) => {
    writeFileSync(join(folder, name), content, { mode: 0o600 });
    return join(folder, name);
  };
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const key = file('accounts.key', privateKey.export({ type: 'sec1', format: 'pem' }));
  const [log, authority] = [join(folder, 'servers.log'), join(folder, 'certificates/apiserver.crt')];
  const output = openSync(log, 'a');
  const start = (program, flags) => {
    const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
    const child = spawn(program, args, { stdio: ['ignore', output, output] });
    return { child, exited: once(child, 'exit') };
  };
  const servers = [
    start(etcd, {
      'data-dir': join(folder, 'etcd'),
      'listen-client-urls': store,
      'advertise-client-urls': store,
      'listen-peer-urls': peers,
      'initial-advertise-peer-urls': peers,
      'initial-cluster': `default=${peers}`,
    }),
    start(apiServer, {
      'etcd-servers': store,
      'bind-address': '127.0.0.1',
      'advertise-address': '127.0.0.1',
      'endpoint-reconciler-type': 'none',
      'secure-port': port,
      'cert-dir': join(folder, 'certificates'),
      'token-auth-file': file('tokens.csv', `${token},admin,admin,system:masters\n`),
      'service-account-issuer': url,
      'service-account-key-file': key,
      'service-account-signing-key-file': key,
      'service-cluster-ip-range': '10.0.0.0/24',
    }),
  ];
  const kill = () => {
    for (const { child } of servers) child.kill('SIGKILL');
  };
  process.once('exit', kill);
  const call = (method, path, body) => send(`${url}${path}`, { method, token, ca: readFileSync(authority) }, body);
  try {
    await untilReady(call, () => servers.every(({ child }) => child.exitCode === null), log);
    const kubeconfig = {
      clusters: [{ name: 'check', cluster: { server: url, 'certificate-authority': authority } }],
      users: [{ name: 'check', user: { token } }],
      contexts: [{ name: 'check', context: { cluster: 'check', user: 'check' } }],
      'current-context': 'check',
    };
    await work({
      call,
      kubeconfig: file('kubeconfig', JSON.stringify({ apiVersion: 'v1', kind: 'Config', ...kubeconfig })),
    });
  } finally {
    kill();
    await Promise.all(servers.map(({ exited }) => exited));
  }
}

async function untilReady(call, areRunning, log) {
  for (const end = Date.now() + READY_WITHIN_MS; areRunning() && Date.now() < end; await sleep(1_000)) {
    try {
      return await call('GET', '/readyz');
    } catch {
      // It has no certificate yet, does not listen yet, or is not ready.
    }
  }
  throw new Error(`the API server did not start:\n${readFileSync(log, 'utf8').split('\n').slice(-15).join('\n')}`);
}

/** @throws Error for a refusal, and for a warning such as a deprecation or a Pod Security violation */
async function send(url, { method, token, ca }, body) {
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
  const [response] = await once(request(url, { method, headers, ca }).end(JSON.stringify(body)), 'response');
  const answer = await text(response);
  if (response.statusCode >= 300) throw new Error(`${method} ${url}: ${answer}`);
  if (response.headers.warning) throw new Error(`${method} ${url}: ${response.headers.warning}`);
  return answer.startsWith('{') ? JSON.parse(answer) : answer;
}

async function freePorts(count) {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => server.address().port);
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return ports;
}
