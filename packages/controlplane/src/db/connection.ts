import pg from 'pg';

const CONNECT_TIMEOUT_MS = 10_000;
const KEEPALIVE_MS = 10_000;

/**
 * Makes Postgres notice a vanished client within a minute instead of two hours, and release its locks. These are not
 * startup parameters because PgBouncer rejects those that it does not know.
 */
export const SERVER_KEEPALIVE =
  'set tcp_keepalives_idle = 10; set tcp_keepalives_interval = 5; set tcp_keepalives_count = 4; set tcp_user_timeout = 60000';

const CERTIFICATE_ERROR = /CERT|UNABLE_TO_VERIFY|UNABLE_TO_GET_ISSUER/;

/** A Postgres client that never waits for ever on a server that has gone silent. */
export class Connection extends pg.Client {
  /** The process ID that the server announced. A connection pooler announces a made-up one. */
  declare readonly processID: number | null;

  constructor(config: pg.ClientConfig = {}) {
    const seconds = /[?&]connect_timeout=(\d+)/.exec(config.connectionString ?? '')?.[1];
    super({
      connectionTimeoutMillis: seconds === undefined ? CONNECT_TIMEOUT_MS : Number(seconds) * 1000,
      keepAlive: true,
      keepAliveInitialDelayMillis: KEEPALIVE_MS,
      ...config,
    });
    this.connection.prependListener('error', (error: Error) => this.#explain(error));
  }

  /**
   * Runs a query, and closes the connection if no answer arrives in time. The driver's own `query_timeout` would leave
   * the connection open and stuck.
   * @param timeoutMs 0 waits without a limit
   */
  async queryWithin<Row extends pg.QueryResultRow>(
    timeoutMs: number,
    text: string,
    values?: unknown[],
  ): Promise<pg.QueryResult<Row>> {
    const timeOut = (): void => this.destroy(new Error(`Postgres did not answer within ${timeoutMs / 1000} s`));
    const timer = timeoutMs > 0 ? setTimeout(timeOut, timeoutMs) : undefined;
    try {
      return await this.query<Row>(text, values);
    } finally {
      clearTimeout(timer);
    }
  }

  /** Closes the socket without waiting for the server. Running queries fail with the error. */
  destroy(error?: Error): void {
    this.connection.stream.destroy(error);
  }

  /** The driver's TLS errors do not say which setting causes them, and its `sslmode` is stricter than psql's. */
  #explain(error: NodeJS.ErrnoException): void {
    if (CERTIFICATE_ERROR.test(error.code ?? '')) {
      error.message +=
        `. The certificate of Postgres at ${this.host} was rejected. Unlike in psql, sslmode=prefer, require and verify-ca ` +
        'in DATABASE_URL verify the certificate and host name: add sslrootcert=FILE with the CA certificate, or ' +
        'uselibpqcompat=true for the weaker checks of psql';
    } else if (error.message === 'The server does not support SSL connections') {
      error.message += '. No sslmode in DATABASE_URL falls back to plain text: enable TLS, or set sslmode=disable';
    }
  }
}
