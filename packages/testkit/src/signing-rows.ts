import type { Database } from '@hoodcloud/controlplane/db/database';
import { json } from '@hoodcloud/controlplane/db/database';
import type { Signing, SigningFacts } from '@hoodcloud/domain/signing/signing';
import { judgeSigning } from '@hoodcloud/domain/signing/signing-status';

/**
 * Stores what a heartbeat with these facts would, for the nodes whose names match an SQL pattern. `turns` is filled up
 * with earlier signatures.
 */
export async function setSigning(
  db: Database,
  names: string,
  { turns = '', lastTurn = 4_181_000, ...differs }: Partial<SigningFacts> = {},
  previous: Signing | null = null,
): Promise<Signing> {
  const keys = { identity: '7B3A2EFE5B3FCDF819FCF52607314CEFE4754BB6', count: 1 };
  const facts: SigningFacts = {
    unit: 'block',
    keys,
    standing: 'active',
    turns: turns.padStart(100, 'S'),
    lastTurn,
    currentTurn: lastTurn + 1,
    missableBlocks: 9500 - turns.replaceAll(/[^M]/g, '').length,
    error: null,
    ...differs,
  };
  const signing = judgeSigning(facts, { isRunning: true, isStuck: false }, previous);
  await db
    .updateTable('nodes')
    .set({ signing: json(signing) })
    .where('name', 'like', names)
    .execute();
  return signing;
}
