import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createServer } from 'node:net';
import { join, resolve } from 'node:path';
import { ConfigError } from '../config/config.ts';
import { DataDirectoryError, dataDirOf, hasEmbeddedDatabase, type LocalState } from '../embedded/data-directory.ts';
import { lastAddress, provideGatewayIdentity } from '../server/gateway-identity.ts';
import { logInLocally } from '../server/local-login.ts';
import { makeDataDirectory } from '../server/private-directory.ts';
import type { ServerConfig } from '../server/server-config.ts';
import { hostAndPort } from '../telemetry/status-server.ts';
import { type Later, localLog, runSingleMachine, say } from './single-machine.ts';

/**
 * Runs a fleet's control plane on this machine. Hosts reach the gateway over TLS; the API stays on loopback.
 * @param logFile `-` for standard output, which then gets no secrets
 */
export async function runServer(server: ServerConfig, logFile: string | undefined, stop: AbortSignal): Promise<void> {
  const { dataDir, configDir, settings, temporalUiPort } = server;
  refuseToAbandonData(server);
  mentionDevData(dataDir);
  makeDataDirectory(dataDir);
  const file = logFile === '-' ? null : resolve(logFile ?? join(dataDir, 'hoodcloud.log'));
  say(`Everything is kept in ${dataDir}${file === null ? '' : `; the log is ${file}`}`);
  const log = localLog(settings, file);
  const earlier = lastAddress(dataDir);
  let address: string | undefined;
  const prepare = async (later: Later) => {
    await requireFree('--api-listen', server.apiListen);
    await requireFree('--gateway-listen', server.gatewayListen);
    const identity = await provideGatewayIdentity(server, log);
    later(identity.stopRenewing);
    address = identity.settings.HOODCLOUD_GATEWAY_ADDRESS;
    // Agents that joined the dev role on this machine have no TLS in their configuration.
    const config = existsSync(join(dataDir, 'dev.json')) ? { gatewayPlainLoopback: true } : {};
    return { settings: identity.settings, config };
  };
  const ready = async (state: LocalState): Promise<void> => {
    const loggedIn = await logInLocally(dataDir, state, process.env);
    const apiKey = file === null ? `(in ${join(dataDir, 'server.json')})` : state.api_key;
    say(`Dashboard        ${state.url}/`);
    say(`API key          ${apiKey}`);
    say(loggedIn ? 'hoodctl          is logged in' : `Log in with      hoodctl login --url ${state.url}`);
    say(`Chain files in   ${state.config_dir}`);
    say(`Agents join at   ${address ?? state.gateway} (TLS)`);
    say('Add a host with  hoodctl join-command');
    if (earlier !== null && earlier !== lastAddress(dataDir)) {
      say(`Hosts still connect to ${earlier}. To move them, run the line from \`hoodctl join-command\` on each.`);
    }
    say(file === null ? 'Ready.' : 'Ready. Press Ctrl-C to stop; `hoodcloud server install` makes this a service.');
  };
  await runSingleMachine({ mode: 'server', dataDir, configDir, settings, temporalUiPort, log, prepare, ready }, stop);
}

/** The external database would be empty, and every host would be refused. */
function refuseToAbandonData({ dataDir, databaseUrl, settingsFile }: ServerConfig): void {
  if (databaseUrl === null || !hasEmbeddedDatabase(dataDir)) return;
  throw new DataDirectoryError(
    `${settingsFile} sets DATABASE_URL, but the data is still in the embedded Postgres. To move it, run ` +
      '`hoodcloud server backup FILE` and `hoodcloud server restore FILE --force`.',
  );
}

function mentionDevData(dataDir: string): void {
  const devData = dataDirOf('dev', null);
  if (dataDir !== dataDirOf('server', null) || existsSync(dataDir) || !hasEmbeddedDatabase(devData)) return;
  say(`Starting with no data. To continue with that of \`npm start\`, add --data-dir ${devData}`);
}

/** Fails before the data stores have been started, and names the flag to change. */
async function requireFree(flag: string, listen: string): Promise<void> {
  const probe = createServer();
  try {
    await once(probe.listen(hostAndPort(listen)), 'listening');
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const reason = code === 'EADDRINUSE' ? 'another program is using it' : message;
    throw new ConfigError([`Cannot listen on ${listen}: ${reason}. Choose another address with ${flag}`]);
  }
  await new Promise((done) => probe.close(done));
}
