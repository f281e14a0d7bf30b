import type { Config } from '../config/config.ts';
import { type Database, openDatabase, openPool } from '../db/database.ts';
import { checkListen } from '../db/listen-check.ts';
import { Notifications } from '../db/notifications.ts';
import type { Logger } from '../feature/feature.ts';
import { setDegradation } from '../telemetry/degradations.ts';

export interface DatabaseConnections {
  readonly db: Database;
  readonly notifications: Notifications;
  close(): Promise<void>;
}

/** Opens the pool and the LISTEN connection, and checks in the background that NOTIFY gets from one to the other. */
export async function openDatabaseConnections(config: Config, log: Logger): Promise<DatabaseConnections> {
  const pool = openPool(config.databaseUrl, {
    max: config.databaseConnections,
    onIdleError: (error) => log.warn({ err: error }, 'database connection lost; the next query reconnects'),
  });
  const db = openDatabase(pool, config.databaseQueryTimeoutMs);
  const notifications = await Notifications.open(config.databaseDirectUrl ?? config.databaseUrl, (error) =>
    log.warn({ err: error }, 'Postgres LISTEN connection lost; reconnecting'),
  );
  const closing = new AbortController();
  const checked = checkListen({
    db,
    notifications,
    hasDirectUrl: config.databaseDirectUrl !== null,
    signal: closing.signal,
    report: (problem) => {
      setDegradation('postgres', problem);
      if (problem !== null) log.error({}, problem);
    },
  });
  return {
    db,
    notifications,
    close: async () => {
      closing.abort();
      await notifications.close();
      await checked;
      await db.destroy();
    },
  };
}
