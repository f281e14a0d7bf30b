import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pg from 'pg';
import { ChildServer, freePort } from '../../embedded/child-server.ts';
import { postgresUser } from '../../embedded/postgres-binaries.ts';

export interface PgBouncer {
  /** The given URL, through PgBouncer. */
  readonly url: string;
  stop(): Promise<void>;
}

/** Debian's PgBouncer in transaction mode. It rotates its server connections, so nothing can rely on keeping one. */
export async function startPgBouncer(target: string, settings: readonly string[] = []): Promise<PgBouncer> {
  const folder = mkdtempSync(join(tmpdir(), 'hoodcloud-pgbouncer-'));
  chmodSync(folder, 0o755); // It refuses to run as root.
  const url = new URL(target);
  const port = await freePort();
  const lines = [
    '[databases]',
    `* = host=${url.hostname} port=${url.port} user=${url.username}`,
    '[pgbouncer]',
    'listen_addr = 127.0.0.1',
    `listen_port = ${port}`,
    'unix_socket_dir =',
    'auth_type = any',
    'pool_mode = transaction',
    'server_round_robin = 1',
    ...settings,
  ];
  writeFileSync(join(folder, 'pgbouncer.ini'), `${lines.join('\n')}\n`);
  url.port = String(port);
  const server = new ChildServer({
    name: 'PgBouncer',
    program: '/usr/sbin/pgbouncer',
    args: [join(folder, 'pgbouncer.ini')],
    logFile: join(folder, 'pgbouncer.log'),
    cwd: '/',
    ...postgresUser(),
  });
  await server.waitUntilReady(async () => {
    const client = new pg.Client({ connectionString: url.href });
    await client.connect();
    await client.end();
  }, 60_000);
  return {
    url: url.href,
    stop: async () => {
      await server.stop('SIGKILL');
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
