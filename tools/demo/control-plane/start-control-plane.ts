import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { HOODCLOUD } from '../stage/programs.ts';
import type { Stage } from '../stage/stage.ts';
import type { ControlPlaneAccess } from './control-plane-access.ts';

/** Startup is slow while the releases are being built for the first time. */
const READY_MS = 300_000;

/**
 * Starts every role in one process with Postgres and the Temporal server as its children, and waits until it is ready.
 */
export async function startControlPlane(stage: Stage, chainFolder: string): Promise<ControlPlaneAccess> {
  const { folder, ports, cast, narrator } = stage;
  const dataFolder = folder.at('control-plane');
  const server = cast.start('control-plane', process.execPath, [...HOODCLOUD, 'dev'], {
    ...process.env,
    HOODCLOUD_DATA_DIR: dataFolder,
    HOODCLOUD_CONFIG_DIR: chainFolder,
    HOODCLOUD_API_PORT: String(ports.api),
    HOODCLOUD_GATEWAY_PORT: String(ports.gateway),
    HOODCLOUD_TEMPORAL_UI_PORT: String(ports.temporalUi),
  });
  let access: ControlPlaneAccess | undefined;
  await server.waitUntilReady(async () => {
    access = await askForAccess(dataFolder, server.pid);
  }, READY_MS);
  if (!access) throw new Error('the control plane is ready but did not report its address');
  narrator.say(
    `The control plane is ready: ${access.url} (all roles in one process, with embedded Postgres and Temporal)`,
  );
  return access;
}

/** Reads `dev.json`. @throws Error until the file belongs to this process and the API is ready */
async function askForAccess(dataFolder: string, pid: number): Promise<ControlPlaneAccess> {
  const state = JSON.parse(await readFile(join(dataFolder, 'dev.json'), 'utf8'));
  if (state.pid !== pid) throw new Error('dev.json is from an earlier run');
  const ready = await fetch(`${state.url}/readyz`);
  if (!ready.ok) throw new Error(`/readyz returned ${ready.status}`);
  return { url: state.url, apiKey: state.api_key, temporalUi: state.temporal_ui };
}
