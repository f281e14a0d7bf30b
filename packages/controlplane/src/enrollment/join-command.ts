import { DomainError } from '@hoodcloud/domain/state/errors';
import type { Db } from '../db/database.ts';
import type { GatewayIdentity } from './gateway-identity.ts';

export interface JoinTarget {
  /** Matches `GATEWAY_ADDRESS`. */
  readonly address: string;
  /** Null: the host's own CAs verify the gateway. */
  readonly fingerprint: string | null;
  readonly token: string;
}

/** The gateway serves files to clients that do not offer HTTP/2. */
const CURL = 'curl -fsS --http1.1';

/**
 * The line that enrolls a host. Only the CA file is fetched unverified, and nothing runs until it matches the
 * fingerprint. `echo` is a shell builtin, so the token is in no process's arguments. Flags for `hoodcloud-agent enroll`
 * can be appended.
 */
export function joinCommand({ address, fingerprint, token }: JoinTarget): string {
  const fetch = (file: string, flags: string): string => `${CURL} ${flags}'https://${address}/${file}' -o $d/${file}`;
  const refuse = "! echo 'Refused: the server does not match the pinned fingerprint.' >&2";
  const verified =
    fingerprint === null
      ? [fetch('join.sh', '')]
      : [
          fetch('ca.pem', '-k '),
          `{ sha256sum <$d/ca.pem | grep -q ${fingerprint} || ${refuse}; }`,
          // Without --capath, curl would also trust the system's CAs.
          fetch('join.sh', '--cacert $d/ca.pem --capath $d '),
        ];
  return ['d=$(mktemp -d)', ...verified, `echo ${token} | sh $d/join.sh`].join(' && ');
}

/** Tells the API, which has no access to the gateway's certificates, what to put in a join command. */
export async function publishEndpoint(db: Db, { address, fingerprint, problem }: GatewayIdentity): Promise<void> {
  const values = { address, ca_fingerprint: fingerprint, problem };
  await db
    .insertInto('enrollment_endpoint')
    .values(values)
    .onConflict((conflict) => conflict.column('only_row').doUpdateSet(values))
    .execute();
}

/**
 * @param wanted replaces the advertised address
 * @throws DomainError `enrollment_unavailable`, saying what to configure
 */
export async function requireEndpoint(db: Db, wanted?: string): Promise<Omit<JoinTarget, 'token'>> {
  const row = await db.selectFrom('enrollment_endpoint').selectAll().executeTakeFirst();
  if (!row)
    throw new DomainError(
      'enrollment_unavailable',
      'No gateway of this version has started yet. Start the gateway role.',
    );
  if (row.problem !== null) throw new DomainError('enrollment_unavailable', row.problem);
  const address = wanted ?? row.address;
  if (address === null) {
    throw new DomainError(
      'enrollment_unavailable',
      'The gateway’s certificate names no single host. Set HOODCLOUD_GATEWAY_ADDRESS, or pass --address.',
    );
  }
  return { address, fingerprint: row.ca_fingerprint };
}
