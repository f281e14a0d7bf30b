import type { HealthPolicy } from './health-input.ts';

/** `wait` asks a person once the time is over. `page` asks at once. Both leave the node running. */
type Response = 'undo' | 'wait' | 'page';

/** An undo is another restart, and the end of the node if its old version cannot run. So it must be able to help. */
const RESPONSES = {
  /** It has crashed before its first block and stays down. An undo stops nothing, and takes back a half migration. */
  exited: { canRun: 'undo', cannotRun: 'undo' },
  /** A second signer costs more than any downtime. */
  key_gained: { canRun: 'undo', cannotRun: 'undo' },
  /** It has lost a key, keeps restarting, hangs, or is otherwise clearly worse than before. */
  worse: { canRun: 'undo', cannotRun: 'page' },
  /** It is loading, migrating, catching up or finding peers. */
  progressing: { canRun: 'wait', cannotRun: 'wait' },
  /** Its chain has the same symptom, or too little of the node has been seen. */
  inconclusive: { canRun: 'wait', cannotRun: 'wait' },
} as const satisfies Readonly<Record<string, { canRun: Response; cannotRun: Response }>>;

/** What the symptoms of a node say about its new version. */
export type Evidence = keyof typeof RESPONSES;

type Upgrade = Pick<HealthPolicy, 'kind' | 'oneWayData'>;

/** Whether the old version cannot run after the new one. */
export function isOneWay({ kind, oneWayData }: Upgrade): boolean {
  return kind === 'fork' || oneWayData !== undefined;
}

export function responseTo(evidence: Evidence, upgrade: Upgrade): Response {
  return RESPONSES[evidence][isOneWay(upgrade) ? 'cannotRun' : 'canRun'];
}

/** Why the old version cannot run once the new one has; null if it can. */
export type OneWayCause = 'fork' | 'data' | null;

/** The same rule for a failure outside the health check, such as that of a hook or of another component. */
export function mayUndoRunning(cause: OneWayCause, hasCheckpoint: boolean): boolean {
  const kind = cause === 'fork' ? 'fork' : 'none';
  return responseTo('worse', cause === 'data' && !hasCheckpoint ? { kind, oneWayData: 'own' } : { kind }) === 'undo';
}
