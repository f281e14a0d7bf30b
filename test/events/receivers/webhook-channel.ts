import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Writes the file of channels with one webhook for all events, to a receiver at this port of loopback. Its secret is in
 * the variable HOOK_SECRET of the control plane.
 * @returns where the file is
 */
export function writeWebhookChannel(folder: string, port: number): string {
  const channel = {
    name: 'receiver',
    type: 'webhook',
    url: `http://127.0.0.1:${port}/`,
    secret: { env: 'HOOK_SECRET' },
    events: 'all',
    allow_http: true,
    allow_private_addresses: true,
  };
  const file = join(folder, 'channels.yaml');
  writeFileSync(file, JSON.stringify({ channels: [channel] })); // JSON is YAML
  return file;
}
