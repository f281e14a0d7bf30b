import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { readState, replaceFile } from '../embedded/data-directory.ts';
import type { Logger } from '../feature/feature.ts';
import { hostAndPort } from '../telemetry/status-server.ts';
import { certificateFiles, ensureCertificate } from './certificate-authority.ts';
import { likelyAddress, machineNames, withPort } from './host-names.ts';
import type { ServerConfig } from './server-config.ts';

/** Also how soon a new address of this machine is in the certificate. */
const CHECK_EVERY_MS = 10_000;
/** The file in `tls` with every name that hosts were given. */
export const ADVERTISED_NAMES = 'advertised-names';

export interface GatewayIdentity {
  /** The gateway's TLS files and the address that hosts connect to. */
  readonly settings: Readonly<Record<string, string>>;
  stopRenewing(): Promise<void>;
}

/**
 * Gives the gateway a certificate from the server's own CA and keeps it renewed; the gateway reloads the file by itself.
 * A certificate that the settings name is used instead, and its renewal is left to the operator.
 */
export async function provideGatewayIdentity(server: ServerConfig, log: Logger): Promise<GatewayIdentity> {
  const { advertise, settings } = server;
  const listen = hostAndPort(server.gatewayListen);
  const given = advertise === null ? settings.HOODCLOUD_GATEWAY_ADDRESS : withPort(advertise, listen.port);
  if (settings.HOODCLOUD_GATEWAY_TLS_KEY !== undefined) {
    return { settings: given ? { HOODCLOUD_GATEWAY_ADDRESS: given } : {}, stopRenewing: () => Promise.resolve() };
  }
  const address = given ?? withPort(likelyAddress(listen.host), listen.port);
  const folder = join(server.dataDir, 'tls');
  const advertised = rememberName(server.dataDir, hostAndPort(address).host);
  const renew = async (): Promise<void> => {
    const names = [...advertised, ...machineNames()];
    if (await ensureCertificate(folder, names)) log.info({ names }, 'issued a certificate for the gateway');
  };
  await renew();
  let renewing = Promise.resolve();
  let reported = '';
  const report = (error: Error): void => {
    if (error.message !== reported) log.error({ err: error }, "the gateway's certificate could not be renewed");
    reported = error.message;
  };
  const timer = setInterval(() => {
    renewing = renewing.then(renew).catch(report);
  }, CHECK_EVERY_MS).unref();
  const files = certificateFiles(folder);
  return {
    settings: {
      HOODCLOUD_GATEWAY_TLS_KEY: files.key,
      HOODCLOUD_GATEWAY_TLS_CERT: files.certificate,
      HOODCLOUD_GATEWAY_TLS_CA: files.authority,
      HOODCLOUD_GATEWAY_ADDRESS: address,
    },
    stopRenewing: () => {
      clearInterval(timer);
      return renewing;
    },
  };
}

/** The names that hosts were given, the latest first. */
export function advertisedNames(dataDir: string): string[] {
  const file = join(dataDir, 'tls', ADVERTISED_NAMES);
  return existsSync(file) ? readFileSync(file, 'utf8').split(/\s+/).filter(Boolean) : [];
}

/** The `host:port` that the last start gave to hosts; null before the first, or without the server's own CA. */
export function lastAddress(dataDir: string): string | null {
  const [[name], state] = [advertisedNames(dataDir), readState(dataDir, 'server')];
  return name === undefined || state === null ? null : withPort(name, hostAndPort(state.gateway).port);
}

/** Hosts keep the name that they joined by, so every name that was ever advertised stays in the certificate. */
function rememberName(dataDir: string, name: string): string[] {
  const names = [...new Set([name, ...advertisedNames(dataDir)])];
  mkdirSync(join(dataDir, 'tls'), { recursive: true, mode: 0o700 });
  replaceFile(join(dataDir, 'tls', ADVERTISED_NAMES), `${names.join('\n')}\n`, 0o644);
  return names;
}
