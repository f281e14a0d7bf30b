import { batched } from '../../db/batched.ts';
import type { Database } from '../../db/database.ts';
import { endSessions, type SessionEnd } from '../../nodes/agent-session-store.ts';
import { type AuthenticateAgent, agentAuthenticator } from './authenticate-agent.ts';
import { type Arrival, type OpenedSession, openSessions } from './open-sessions.ts';

interface Ending {
  readonly sessionId: string;
  readonly reason: SessionEnd;
}

/** The database operations at the start and end of a stream. */
export interface SessionBatches {
  readonly authenticate: AuthenticateAgent;
  readonly open: (arrival: Arrival) => Promise<OpenedSession>;
  readonly end: (ending: Ending) => Promise<void>;
}

/** Batches these operations, because a gateway or network failure makes thousands of agents reconnect at once. */
export function sessionBatches(db: Database, gatewayId: string): SessionBatches {
  return {
    authenticate: agentAuthenticator(db),
    open: batched((arrivals: Arrival[]) => openSessions(db, gatewayId, arrivals), { keyOf: ({ node }) => node.nodeId }),
    end: batched(async (endings: Ending[]) => {
      for (const reason of new Set(endings.map((ending) => ending.reason))) {
        const ids = endings.filter((ending) => ending.reason === reason).map(({ sessionId }) => sessionId);
        await endSessions(db, ids, reason);
      }
    }),
  };
}
