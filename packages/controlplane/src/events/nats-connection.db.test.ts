import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startTestNats } from '@hoodcloud/testkit/nats';
import { expect, it, onTestFinished } from 'vitest';
import { readConfig } from '../config/config.ts';
import { ChildServer, freePort } from '../embedded/child-server.ts';
import { natsProgram } from '../embedded/nats-server.ts';
import { TestAuthority } from '../testing/gateway/certificates.ts';
import { linkToNats } from './nats-connection.ts';

async function connectWith(env: NodeJS.ProcessEnv): Promise<void> {
  const { nats } = readConfig({ DATABASE_URL: 'postgres://db/name', HOODCLOUD_CONFIG_DIR: '/chains', ...env });
  if (nats === null) throw new Error('NATS is not configured');
  await (await linkToNats(nats)).close();
}

it('tls:// sends nothing to a server that offers no TLS', async () => {
  const nats = await startTestNats();
  onTestFinished(nats.dispose);
  let sent = '';
  const tap = createServer((client) => {
    const upstream = connect(Number(new URL(nats.server.url).port), '127.0.0.1');
    client.on('data', (bytes) => {
      sent += bytes;
    });
    client.on('error', () => upstream.destroy());
    upstream.on('error', () => client.destroy());
    client.pipe(upstream).pipe(client);
  });
  await once(tap.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void tap.close());
  const address = `me:hunter2@127.0.0.1:${(tap.address() as AddressInfo).port}`;

  for (const HOODCLOUD_NATS_URL of [`tls://${address}`, `nats://${address},tls://${address}`]) {
    await expect(connectWith({ HOODCLOUD_NATS_URL })).rejects.toThrow(/does not offer TLS.*HOODCLOUD_NATS_URL/);
  }
  expect(sent).toBe('');
  await connectWith({ HOODCLOUD_NATS_URL: `nats://${address}` });
  expect(sent).toContain('hunter2');
});

it('presents a client certificate to a server that requires one', async () => {
  const authority = new TestAuthority();
  onTestFinished(() => authority.dispose());
  authority.issue('server', 'DNS:localhost');
  authority.issue('client');
  const folder = mkdtempSync(join(tmpdir(), 'hoodcloud-nats-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const port = await freePort();
  const server = new ChildServer({
    name: 'NATS',
    program: natsProgram() ?? 'nats-server',
    args: [
      ...['-a', '127.0.0.1', '-p', String(port), '-js', '-sd', folder, '--tlsverify'],
      ...['--tlscert', authority.path('server.pem'), '--tlskey', authority.path('server.key')],
      ...['--tlscacert', authority.path('ca.pem')],
    ],
    logFile: join(folder, 'nats.log'),
  });
  onTestFinished(() => server.stop());
  const url = { HOODCLOUD_NATS_URL: `tls://localhost:${port}` };
  const ca = { HOODCLOUD_NATS_CA: authority.path('ca.pem') };
  const client = {
    HOODCLOUD_NATS_CERT: authority.path('client.pem'),
    HOODCLOUD_NATS_KEY: authority.path('client.key'),
  };

  await server.waitUntilReady(() => connectWith({ ...url, ...ca, ...client }), 60_000);
  await expect(connectWith({ ...url, ...ca })).rejects.toThrow();
  await expect(connectWith({ ...url, ...client })).rejects.toThrow(/certificate/);
});
