import { chmodSync, mkdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Config, DevConfig } from '../config/config.ts';
import { dataDirOf, type LocalState, postgresFolder } from '../embedded/data-directory.ts';
import { NatsServer, natsProgram } from '../embedded/nats-server.ts';
import { type Later, localLog, runSingleMachine, say } from './single-machine.ts';

/** Runs everything on loopback for trying it out, with Temporal's web UI and, if it is installed, NATS. */
export async function runDev(dev: DevConfig, stop: AbortSignal): Promise<void> {
  const dataDir = dataDirOf('dev', dev.dataDir);
  for (const folder of [dataDir, postgresFolder(dataDir)]) {
    mkdirSync(folder, { recursive: true });
    chmodSync(folder, 0o755); // the user postgres must reach its data below
  }
  const logFile = join(dataDir, 'hoodcloud.log');
  say(`Everything is kept in ${dataDir}; the log is ${logFile}`);
  const configDir = resolve(dev.configDir ?? join(dataDir, 'chains'));
  const settings = {
    ...process.env,
    DATABASE_URL: '',
    HOODCLOUD_API_LISTEN: `127.0.0.1:${dev.apiPort}`,
    HOODCLOUD_GATEWAY_LISTEN: dev.gatewayListen,
  };
  const machine = {
    mode: 'dev',
    dataDir,
    configDir,
    settings,
    temporalUiPort: dev.temporalUiPort,
    log: localLog(settings, logFile),
    prepare: async (later: Later) => ({ settings: await startNats(dataDir, later) }),
    ready: announce,
  } as const;
  await runSingleMachine(machine, stop);
}

/** Uses the configured NATS server, or starts one if it is installed. Otherwise events stay in the outbox. */
async function startNats(dataDir: string, later: Later): Promise<NodeJS.ProcessEnv> {
  if (process.env.HOODCLOUD_NATS_URL || natsProgram() === null) return {};
  const server = await NatsServer.start({ folder: join(dataDir, 'nats') });
  later(() => server.stop());
  return { HOODCLOUD_NATS_URL: server.url };
}

function announce(state: LocalState, config: Config): void {
  const { url, api_key: apiKey } = state;
  say(`Dashboard        ${url}/`);
  say(`API key          ${apiKey}`);
  say(`Log in with      HOODCLOUD_API_KEY=${apiKey} hoodctl login --url ${url}`);
  say(`Chain files in   ${config.configDir}`);
  say(`Agents join at   ${state.gateway}${config.gatewayTls === null ? ' (local agents only, without TLS)' : ''}`);
  say(`Temporal UI      ${state.temporal_ui || '(see the server at TEMPORAL_ADDRESS)'}`);
  say(`Events in NATS   ${state.nats_url || '(no nats-server on this machine; read events with the API or hoodctl)'}`);
  say('Ready. Press Ctrl-C to stop; your data is kept.');
}
