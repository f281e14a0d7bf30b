import { DomainError } from '@hoodcloud/domain/state/errors';
import type { Db } from '../db/database.ts';
import type { GatewayIdentity } from './gateway-identity.ts';
import type { JoinTarget } from './join-command.ts';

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
  if (!row) throw new EnrollmentUnavailableError('No gateway of this version has started yet. Start the gateway role.');
  if (row.problem !== null) throw new EnrollmentUnavailableError(row.problem);
  const address = wanted ?? row.address;
  if (address === null) {
    throw new EnrollmentUnavailableError(
      'The gateway’s certificate names no single host. Set HOODCLOUD_GATEWAY_ADDRESS, or pass --address.',
    );
  }
  return { address, fingerprint: row.ca_fingerprint };
}

class EnrollmentUnavailableError extends DomainError {
  constructor(message: string) {
    super('enrollment_unavailable', message, {});
  }
}
