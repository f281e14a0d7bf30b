import { unescape as percentDecoded } from 'node:querystring';
import { presetNamed } from '@hoodcloud/contracts/presets/presets';
import type { EndpointConfig } from '../../config/probe-fields.ts';
import type { Service } from '../facts/host-facts.ts';
import { nameOnHost } from './addresses.ts';
import type { ClientSettings } from './client-settings.ts';
import type { Endpoints } from './endpoints.ts';
import type { Interview } from './interview.ts';

/** A process that runs Ethereum validators, on its own or inside a beacon node. */
export interface ValidatorClient {
  /** The first beacon node that it connects to, as this host reaches it. */
  readonly beaconUrl: string | null;
}

export function validatorClientOf(
  settings: ClientSettings,
  { configs }: Endpoints,
  interview: Interview,
): ValidatorClient {
  const { service, client } = settings;
  if (configs.keymanager === undefined) {
    const how = presetNamed(client.preset)?.endpoints.find(({ name }) => name === 'keymanager')?.how_to_enable;
    const publish = service.network === null ? '' : ' Publish that port on 127.0.0.1.';
    interview.note(
      service,
      `has no keymanager endpoint, so its keys and attestations cannot be checked. ${how}${publish}`,
    );
  }
  return { beaconUrl: client.role === 'validator' ? beaconUrlOf(settings) : null };
}

function beaconUrlOf(settings: ClientSettings): string | null {
  const { upstream = {}, upstream_api_port: port } = settings.client;
  const [first = ''] = settings.value(upstream)?.trim().split(',') ?? [];
  const hasScheme = /^https?:\/\//.test(first);
  const text = hasScheme ? first : `http://${first}`;
  const url = URL.canParse(text) ? new URL(text) : null;
  const name = url && nameOnHost(settings.service, url.hostname);
  if (url === null || name === null) return null;
  url.hostname = name;
  if (!hasScheme && port !== undefined) url.port = String(port);
  return url.href;
}

/** The `beacon` endpoint of a validator client: the operator's answer, or else what was found. */
export function settleBeacon(service: Service, found: string | null, interview: Interview): EndpointConfig | null {
  const text = `What is the URL of the beacon node that ${service.name} uses (or none)?`;
  const answer = interview.settle(service, 'beacon', found ?? 'none', { text });
  if (answer === 'none') {
    const problem = 'has no beacon node that this host can reach, so its attestations cannot be checked';
    interview.note(service, `${problem}. To name one: --answer ${service.name}:beacon=URL`);
  }
  if (answer === null || answer === 'none') return null;
  // URLs are printed, and passwords are not.
  const { origin, pathname, search, username, password } = new URL(answer);
  const url = `${origin}${pathname.replace(/\/$/, '')}${search}`;
  if (username === '' && password === '') return { url };
  if (username === '' || password === '') return { url: answer };
  return { url, auth: { type: 'basic', username: percentDecoded(username), password: percentDecoded(password) } };
}
