import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { openPool } from '@hoodcloud/controlplane/db/database';
import type { LocalState } from '@hoodcloud/controlplane/embedded/data-directory';
import { until } from '@hoodcloud/testkit/until';
import { Child } from '../e2e/stack/child.ts';

const PROGRAM = 'packages/controlplane/src/bin/hoodcloud.ts';

/** Runs `hoodcloud server …` of one source tree. @throws with its output */
export async function runServerCommand(root: string, dataDir: string, ...words: string[]): Promise<void> {
  const args = ['--import', 'tsx', join(root, PROGRAM), 'server', ...words, '--data-dir', dataDir];
  await promisify(execFile)(process.execPath, args, {
    env: { ...process.env, TEMPORAL_ADDRESS: '', DATABASE_URL: '' },
  });
}

/** The `dev` role of one source tree, which is what `npm start` runs. */
export class DevPlane {
  readonly #child: Child;
  readonly #dataDir: string;

  /** @param ports API, gateway and Temporal UI */
  constructor(root: string, dataDir: string, ports: readonly number[]) {
    const [api, gateway, ui] = ports.map(String);
    const env = {
      ...process.env,
      TEMPORAL_ADDRESS: '', // the workflow histories must be in the data directory too
      HOODCLOUD_API_PORT: api,
      HOODCLOUD_GATEWAY_PORT: gateway,
      HOODCLOUD_TEMPORAL_UI_PORT: ui,
      HOODCLOUD_HEARTBEAT_SECONDS: '2',
    };
    const program = join(root, PROGRAM);
    const command = [process.execPath, '--import', 'tsx', program, 'dev', '--data-dir', dataDir] as const;
    this.#child = new Child(`the dev role of ${root}`, command, env, `${dataDir}.log`);
    this.#dataDir = dataDir;
  }

  get state(): LocalState {
    return JSON.parse(readFileSync(join(this.#dataDir, 'dev.json'), 'utf8'));
  }

  async start(): Promise<void> {
    const child = this.#child;
    child.start();
    await until(`${child.name} to be ready`, async () => !child.running || this.state.pid === child.pid).catch(
      (cause: unknown) => Promise.reject(new Error(`${child.name} is not ready:\n${child.logTail()}`, { cause })),
    );
    if (!child.running) throw new Error(`${child.name} exited:\n${child.logTail()}`);
  }

  stop(): Promise<void> {
    return this.#child.stop();
  }

  /** Every `table.column` of its database. */
  async columns(): Promise<string[]> {
    const pool = openPool(this.state.database_url, { max: 1, onIdleError: () => undefined });
    try {
      const { rows } = await pool.query<{ name: string }>(
        "select table_name || '.' || column_name as name from information_schema.columns where table_schema = 'public'",
      );
      return rows.map(({ name }) => name);
    } finally {
      await pool.end();
    }
  }
}
