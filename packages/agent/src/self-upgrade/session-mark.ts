import { join } from 'node:path';
import { replaceFile } from '../host/atomic-file.ts';
import { bootId, readProcess } from '../host/process-table.ts';
import { readJsonIfIntact } from '../host/record-file.ts';

/** The agent process that most recently had a session. It shows that an upgraded agent has reconnected. */
interface SessionMark {
  readonly pid: number;
  readonly startedAt: number;
  readonly bootId: string;
}

function pathIn(stateDir: string): string {
  return join(stateDir, 'session.json');
}

/** Written by the agent at each welcome. */
export async function markSession(stateDir: string): Promise<void> {
  const own = await readProcess(process.pid);
  const mark: SessionMark = { pid: process.pid, startedAt: own?.startedAt ?? 0, bootId: await bootId() };
  await replaceFile(pathIn(stateDir), `${JSON.stringify(mark)}\n`);
}

/** Whether this very process has had a session with the gateway. */
export async function hadSession(stateDir: string, pid: number, startedAt: number): Promise<boolean> {
  const mark = await readJsonIfIntact<SessionMark>(pathIn(stateDir));
  return mark !== null && mark.pid === pid && mark.startedAt === startedAt && mark.bootId === (await bootId());
}
