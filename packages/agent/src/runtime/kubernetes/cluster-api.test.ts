import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createSecureServer } from 'node:http2';
import { connect, createServer } from 'node:net';
import { KubeConfig } from '@kubernetes/client-node';
import { expect, it, onTestFinished } from 'vitest';
import { ClusterApi } from './cluster-api.ts';

const CERTIFICATE =
  'req -x509 -newkey ed25519 -nodes -subj /CN=api -addext subjectAltName=IP:127.0.0.1 -keyout - -out -';
const certificate = () => execFileSync('openssl', CERTIFICATE.split(' '), { stdio: 'pipe' });

/** An API server that speaks HTTP/2 too, as the real one does, behind a relay whose connections can fall silent. */
async function apiServer({ isTrusted = true } = {}) {
  const pem = certificate();
  const server = createSecureServer({ key: pem, cert: pem, allowHTTP1: true }, (_, response) => {
    response.writeHead(200, { 'content-type': 'application/json' }).end('{"metadata":{"name":"val-0"}}');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const ends = [];
  const relay = createServer((near) => {
    const far = connect(server.address().port, '127.0.0.1');
    for (const end of [near, far]) ends.push(end.on('error', () => undefined));
    near.pipe(far).pipe(near);
  });
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  const close = () => {
    for (const end of ends) end.destroy();
    relay.close();
    server.close();
  };
  onTestFinished(close);
  const config = new KubeConfig();
  const caData = (isTrusted ? pem : certificate()).toString('base64');
  config.loadFromClusterAndUser(
    { name: 'test', server: `https://127.0.0.1:${relay.address().port}`, caData, skipTLSVerify: false },
    { name: 'agent', token: 'secret' },
  );
  const fallSilent = () => {
    for (const end of ends) end.unpipe().pause();
  };
  return { api: new ClusterApi(config, 'chain'), connections: () => ends.length / 2, fallSilent, close };
}

it('does not make a connection for each request', async () => {
  const { api, connections } = await apiServer();
  for (let request = 0; request < 10; request += 1) await api.pod('val-0');
  expect(connections()).toBeLessThan(3);
});

it('gives up a connection that has fallen silent, so that the next request is answered', async () => {
  const { api, fallSilent } = await apiServer();
  await api.pod('val-0');
  await new Promise(setImmediate); // the connection is free again
  fallSilent();
  await expect(api.pod('val-0')).rejects.toThrow('could not read the pod val-0: no answer in time');
  expect(await api.pod('val-0')).toMatchObject({ metadata: { name: 'val-0' } });
});

it('says why the API server cannot be reached', async () => {
  const { api, close } = await apiServer({ isTrusted: false });
  await expect(api.pod('val-0')).rejects.toThrow(/self-signed certificate/);
  close();
  await expect(api.pod('val-0')).rejects.toThrow(/ECONNREFUSED/);
});
