import { stripVTControlCharacters } from 'node:util';
import { isCloseTo, UNREPORTED_BLOCKS } from '@hoodcloud/domain/fork/fork-position';
import type { RuntimeAdapter } from '../../runtime/contract/runtime-adapter.ts';
import type { RecalledHeights } from './recalled-heights.ts';

/** A hanging node goes on logging about its peers, and a Go stack trace follows the message. */
const LOG_LINES = 2_000;

/** What a node logged when it stopped for a fork. */
export interface HaltMessage {
  /** The height as announced. */
  readonly height: number;
  /** Empty for a halt height. */
  readonly planName: string;
  /** The node has refused to start because of this halt, and has not logged a lower height since. */
  readonly refusesToStart?: boolean;
}

/** The quotes are escaped when the message is the value of a log field. */
const UPGRADE_NEEDED = /UPGRADE \\*"(.{1,200}?)\\*" NEEDED at height:? (\d{1,15})\b/;
/** Cosmos SDK 0.50 and later. The height is 0 for a halt time. */
const HALT_ERROR = /halt per configuration height (\d{1,15})\b/;
/** Before 0.50, in the plain and the JSON log format. */
const HALT_AND_EXIT = /halting node per configuration/;
/**
 * The program's last words, as cobra, a plain `main` or the SDK's template prints them. CometBFT replays its last block
 * before it opens a port, and a logger never lets foreign text begin a line.
 */
const REFUSED_START = /^([\w.-]+: |\S+ ERR failure when running app err=")?error during handshake: error on replay: /;
const HEIGHT_FIELD = /\bheight"?[=:] ?"?(\d{1,15})\b/;
/** The SDK logs the title of every proposal. A quote there must not push the node's own message aside. */
const PROPOSAL_TITLE = /\btitle"?[=:].*/;

/** What the host knows of a node's height, apart from its log. */
export interface HostHeights {
  /** The last one that the node gave this agent; null if none. */
  readonly height: number | null;
  readonly hasExited: boolean;
  /** How many blocks a node that has exited may have made since it was last asked. */
  readonly unseenBlocks: number;
  /** Null while the node answers. */
  readonly recalled: RecalledHeights | null;
}

/**
 * Outsiders can write into a log, so a message counts only if the host has seen the node close to its height. A node
 * that syncs gets there unseen, and proves it at its next start.
 */
export function isBacked(
  { height: halt, refusesToStart }: HaltMessage,
  { height, hasExited, unseenBlocks, recalled }: HostHeights,
): boolean {
  if (height !== null && height > halt) return false;
  if (refusesToStart && hasExited) return true;
  if (isCloseTo(halt, recalled?.signed ?? null, 1)) return true;
  if (height !== null) return isCloseTo(halt, height, hasExited ? unseenBlocks : 1);
  return isCloseTo(halt, recalled?.remembered ?? null, hasExited ? UNREPORTED_BLOCKS : 1);
}

/** The newest halt message in these log lines, which are oldest first. */
export function findHaltMessage(lines: readonly string[]): HaltMessage | null {
  let lowestSince = Number.POSITIVE_INFINITY;
  for (const raw of lines.toReversed()) {
    const line = stripVTControlCharacters(raw).replace(PROPOSAL_TITLE, '');
    const message = parseLine(line);
    if (message !== null && message.height > 0)
      return REFUSED_START.test(line) && lowestSince >= message.height - 1
        ? { ...message, refusesToStart: true }
        : message;
    lowestSince = Math.min(lowestSince, Number(HEIGHT_FIELD.exec(line)?.[1] ?? lowestSince));
  }
  return null;
}

/** Reads the service's log, which costs a process or a call to Docker: callers limit how often. */
export async function readHaltMessage(runtime: Pick<RuntimeAdapter, 'logTail'>): Promise<HaltMessage | null> {
  return findHaltMessage(await runtime.logTail(LOG_LINES));
}

function parseLine(line: string): HaltMessage | null {
  const plan = UPGRADE_NEEDED.exec(line);
  if (plan !== null) return { height: Number(plan[2]), planName: plan[1] ?? '' };
  const halt = (HALT_AND_EXIT.test(line) ? HEIGHT_FIELD : HALT_ERROR).exec(line);
  return halt && { height: Number(halt[1]), planName: '' };
}
