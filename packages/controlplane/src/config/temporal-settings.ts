import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { decodeText } from '@hoodcloud/contracts/common/decode-text';
import type { z } from 'zod';
import type { TemporalAddress } from '../temporal/temporal-connection.ts';
import type { SETTINGS } from './config-schema.ts';

type Settings = z.infer<typeof SETTINGS>;

const CA = 'TEMPORAL_TLS_SERVER_CA_CERT_PATH';
const CERT = 'TEMPORAL_TLS_CLIENT_CERT_PATH';
const KEY = 'TEMPORAL_TLS_CLIENT_KEY_PATH';
const TLS_SETTINGS = [CA, CERT, KEY, 'TEMPORAL_TLS_SERVER_NAME'] as const;

/** How to reach Temporal. The PEM files are read and checked here, because gRPC's errors would not name them. */
export function temporalSettings(it: Settings): { temporal: TemporalAddress; problems: string[] } {
  const { TEMPORAL_API_KEY: apiKey, TEMPORAL_TLS_SERVER_NAME: serverNameOverride } = it;
  const problems: string[] = [];
  const given = TLS_SETTINGS.filter((name) => it[name] !== undefined);
  if (it.TEMPORAL_TLS === false && given.length > 0) {
    problems.push(`TEMPORAL_TLS=false contradicts ${given.join(' and ')}: remove one or the other`);
  }
  if (given.includes(CERT) !== given.includes(KEY)) {
    problems.push(`${CERT} and ${KEY} belong together: set both to PEM files, or neither`);
  }
  const ca = readPem(it, CA, problems);
  const crt = readPem(it, CERT, problems);
  const key = readPem(it, KEY, problems);
  if (crt && key && !new X509Certificate(crt).checkPrivateKey(createPrivateKey(key))) {
    problems.push(`${KEY} is not the key of the certificate in ${CERT}`);
  }
  const tls = {
    ...(ca && { serverRootCACertificate: ca }),
    ...(crt && key && { clientCertPair: { crt, key } }),
    ...(serverNameOverride && { serverNameOverride }),
  };
  const temporal = {
    address: it.TEMPORAL_ADDRESS,
    namespace: it.TEMPORAL_NAMESPACE,
    taskQueue: it.HOODCLOUD_TASK_QUEUE,
    ...((it.TEMPORAL_TLS ?? (given.length > 0 || apiKey !== undefined)) && { tls }),
    ...(apiKey !== undefined && { apiKey }),
  };
  return { temporal, problems };
}

function readPem(it: Settings, name: typeof CA | typeof CERT | typeof KEY, problems: string[]): Buffer | null {
  const file = it[name];
  if (file === undefined) return null;
  try {
    const pem = Buffer.from(decodeText(readFileSync(file)));
    if (name === KEY) createPrivateKey(pem);
    else new X509Certificate(pem);
    return pem;
  } catch (error) {
    const what = name === KEY ? 'an unencrypted private key' : 'a certificate';
    problems.push(`${name}: ${file} can't be read as ${what} in PEM format (${(error as Error).message})`);
    return null;
  }
}
