import { stripVTControlCharacters } from 'node:util';
import type { RuntimeAdapter } from '../../runtime/contract/runtime-adapter.ts';

/** A hanging node goes on logging about its peers, and a Go stack trace follows the message. */
const LOG_LINES = 2_000;

/** What a node logged when it stopped for a fork. */
export interface HaltMessage {
  /** The height as announced. */
  readonly height: number;
  /** Empty for a halt height. */
  readonly planName: string;
  /** The node then exits with status 0, so its service looks as if somebody had stopped it. */
  readonly exitsCleanly: boolean;
}

/** The quotes are escaped when the message is the value of a log field. */
const UPGRADE_NEEDED = /UPGRADE \\*"(.{1,200}?)\\*" NEEDED at height:? (\d{1,15})\b/;
/** Cosmos SDK 0.50 and later. The height is 0 for a halt time. */
const HALT_ERROR = /halt per configuration height (\d{1,15})\b/;
/** Before 0.50, in the plain and the JSON log format. */
const HALT_AND_EXIT = /halting node per configuration/;
const HEIGHT_FIELD = /\bheight"?[=:] ?"?(\d{1,15})\b/;

/** The newest halt message in these log lines, which are oldest first. */
export function findHaltMessage(lines: readonly string[]): HaltMessage | null {
  for (const line of lines.toReversed()) {
    const message = parseLine(stripVTControlCharacters(line));
    if (message !== null && message.height > 0) return message;
  }
  return null;
}

/** Reads the service's log, which costs a process or a call to Docker: callers limit how often. */
export async function readHaltMessage(runtime: Pick<RuntimeAdapter, 'logTail'>): Promise<HaltMessage | null> {
  return findHaltMessage(await runtime.logTail(LOG_LINES));
}

function parseLine(line: string): HaltMessage | null {
  const plan = UPGRADE_NEEDED.exec(line);
  if (plan !== null) return { height: Number(plan[2]), planName: plan[1] ?? '', exitsCleanly: false };
  const exitsCleanly = HALT_AND_EXIT.test(line);
  const halt = (exitsCleanly ? HEIGHT_FIELD : HALT_ERROR).exec(line);
  return halt && { height: Number(halt[1]), planName: '', exitsCleanly };
}
