import { createHash } from 'node:crypto';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { join } from 'node:path';
import type { ControlPlaneConfig } from '../config/agent-config.ts';
import { AgentError, describeError } from '../errors/agent-error.ts';
import { readTextIfThere } from '../host/read-if-there.ts';
import { writePrivateFile } from '../host/record-file.ts';

const FETCH_MS = 20_000;
const MAX_CA_CHARACTERS = 65_536;

/** What the chart passes to the agent of a namespace. */
export interface NamespaceSettings {
  /** `host:port` */
  readonly gateway: string;
  /** The SHA-256 of the gateway's CA file; absent if public CAs verify the gateway. */
  readonly fingerprint?: string | undefined;
  /** It is read whenever a pod joins, so that a new token needs no restart. */
  readonly tokenFile: string;
  readonly stateDir: string;
  readonly observe: boolean;
}

/**
 * How to reach the gateway. Its CA is fetched unverified once, and used only if it has the fingerprint.
 * @throws AgentError `gateway_unreachable` | `join_refused`
 */
export async function trustGateway({ gateway, fingerprint, stateDir }: NamespaceSettings): Promise<ControlPlaneConfig> {
  const file = join(stateDir, 'ca.pem');
  const tls = { ca_file: fingerprint ? file : null, cert_file: null, key_file: null, server_name: null };
  const matches = (pem: string): boolean => createHash('sha256').update(pem).digest('hex') === fingerprint;
  if (fingerprint && !matches((await readTextIfThere(file)) ?? '')) {
    const pem = await fetchAuthority(gateway);
    if (!matches(pem)) throw new AgentError('join_refused', `the gateway ${gateway} does not match the fingerprint`);
    await writePrivateFile(file, pem);
  }
  return { address: gateway, tls };
}

async function fetchAuthority(gateway: string): Promise<string> {
  try {
    const request = get(`https://${gateway}/ca.pem`, {
      rejectUnauthorized: false,
      signal: AbortSignal.timeout(FETCH_MS),
    });
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    let pem = '';
    for await (const chunk of response) {
      pem += chunk;
      if (pem.length > MAX_CA_CHARACTERS) break;
    }
    return pem;
  } catch (cause) {
    throw new AgentError(
      'gateway_unreachable',
      `the gateway ${gateway} can't be reached: ${describeError(cause).message}`,
    );
  }
}
