const PARTS = /^postgres(?:ql)?:\/\/(?:[^/?#]*@)?(?<hosts>[^/?#]*)[^?#]*(?:\?(?<query>[^#]*))?/;

/** What is wrong with a Postgres URL, without repeating it, since it holds a password. Null if nothing is. */
export function databaseUrlProblem(url: string): string | null {
  const { hosts, query } = PARTS.exec(url)?.groups ?? {};
  if (hosts === undefined) return 'must begin with postgres://';
  if (hosts.includes(',') || new URLSearchParams(query).get('host')?.includes(',')) {
    return 'must name one host: use a DNS name, load balancer or pooler that follows the primary';
  }
  // The driver also accepts a user without a host, as in postgres://me@/name?host=/run/postgresql.
  if (URL.canParse(url) || URL.canParse(url.replace('@/', '@host/'))) return null;
  return 'is not a valid URL: check the port, and percent-encode any / ? or # in the password';
}

/**
 * The URL to give to the driver.
 * @param password replaces the URL's, so that it can be a separate secret that is shared with the database server
 */
export function driverUrl(url: string, password: string | undefined): string {
  return withFullVerification(password === undefined ? url : withPassword(url, password));
}

function withPassword(given: string, password: string): string {
  const url = URL.canParse(given) ? new URL(given) : null;
  if (url === null || url.host === '' || url.searchParams.has('password')) {
    // Of two parameters with one name, the driver uses the last.
    return `${given}${given.includes('?') ? '&' : '?'}password=${encodeURIComponent(password)}`;
  }
  url.password = encodeURIComponent(password);
  return url.href;
}

/**
 * The driver treats `prefer`, `require` and `verify-ca` as `verify-full`, and has announced that it will stop. Spelling
 * it out keeps existing URLs as strict as they are. `uselibpqcompat=true` asks for libpq's weaker meanings.
 */
function withFullVerification(url: string): string {
  const start = url.indexOf('?');
  if (start < 0) return url;
  const given = url.slice(start + 1).split('&');
  // To libpq this means the system's CAs and full verification. The driver would look for a file named "system".
  const systemCas = given.includes('sslrootcert=system');
  if (given.includes('uselibpqcompat=true') && !systemCas) return url;
  const parameters = given.map((it) =>
    /^(sslmode=(prefer|require|verify-ca)|sslrootcert=system)$/.test(it) ? 'sslmode=verify-full' : it,
  );
  return `${url.slice(0, start)}?${parameters.join('&')}`;
}
