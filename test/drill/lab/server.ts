import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { realpathSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { basename } from 'node:path';
import { json } from 'node:stream/consumers';
import type { HostLab } from '@hoodcloud/testkit/host-lab/host-lab';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import type { Api } from '../history/listener.ts';
import { AUTHORITY_FILE, type ReleaseSite } from './release-site.ts';

export const SERVER_DATA = '/var/lib/hoodcloud-server';

export interface Server {
  /** Its login shell has the package's commands. */
  readonly host: Host;
  readonly api: Api;
  readonly joinLine: string;
}

/**
 * Installs the server as the manual says, with one notification channel.
 * @param prefix where npm has installed the package
 */
export async function installServer(
  lab: HostLab,
  prefix: string,
  site: ReleaseSite,
  webhookUrl: string,
): Promise<Server> {
  const source = realpathSync(process.env.HOODCLOUD_TEMPORAL_BIN ?? '');
  const temporal = { source, target: `/opt/${basename(source)}` };
  const host = await lab.up('server', { binds: [temporal, { source: prefix, target: '/opt/npm' }] });
  await site.beTrustedBy(host, 'hoodcloud-server');
  const secret = { file: '/etc/webhook-secret' };
  const channel = {
    name: 'ops',
    type: 'webhook',
    url: webhookUrl,
    secret,
    allow_http: true,
    allow_private_addresses: true,
  };
  await host.writeFile(secret.file, `whsec_${randomBytes(32).toString('base64')}`);
  await host.writeFile('/etc/notifications.yaml', JSON.stringify({ channels: [channel] }));
  await host.writeFile(`${SERVER_DATA}/settings.yaml`, 'HOODCLOUD_NOTIFICATIONS_FILE: /etc/notifications.yaml\n');
  await host.writeFile(
    '/etc/profile.d/lab.sh',
    `export PATH=/opt/npm/bin:$PATH NODE_EXTRA_CA_CERTS=${AUTHORITY_FILE} HOODCLOUD_TEMPORAL_BIN=${temporal.target}\n`,
  );
  const said = await host.must(
    'sh',
    '-lc',
    `hoodcloud server install --advertise ${host.ip} --api-listen 0.0.0.0:8080 --hosts 6`,
  );
  const joinLine = /It contains a secret\.\n\n(.+)/.exec(said)?.[1];
  if (joinLine === undefined) throw new Error(`the server printed no join line: ${said}`);
  const { api_key: key } = JSON.parse(await host.readFile(`${SERVER_DATA}/server.json`));
  const url = `http://${host.ip}:8080`;
  return { host, joinLine, api: { url, metricsUrl: `${url}/metrics`, key } };
}

export async function receiveWebhooks(
  address: string,
  onEvent: (type: string) => void,
): Promise<{ url: string; close(): void }> {
  const server = createServer((request, response) => {
    json(request)
      .then((body) => onEvent((body as { type: string }).type))
      .then(
        () => response.end(),
        () => response.destroy(),
      );
  });
  await once(server.listen(0, address), 'listening');
  return {
    url: `http://${address}:${(server.address() as AddressInfo).port}/`,
    close: () => server.close().closeAllConnections(),
  };
}
