import { setTimeout as sleep } from 'node:timers/promises';
import type { CommandEnd } from '../../../host/run-command.ts';
import type { DockerApi } from './docker-api.ts';
import { DockerError, nullOnStatus } from './docker-error.ts';

const HEADER_BYTES = 8;

const POLL_MS = 250;
/** How much of the end of the output is kept, the same as for a process. */
const KEPT_LINES = 5_000;
const KEPT_CHARACTERS = 64 * 1024;
/** The exit status that shells use for a command that could not be run. */
export const NOT_RUN = 127;

/**
 * Starts one of our short-lived containers and waits for it to exit. Kills it at the timeout.
 * @param run.what names it in errors
 */
export async function runContainer(
  engine: DockerApi,
  run: { readonly id: string; readonly what: string; readonly timeoutMs: number },
  signal: AbortSignal,
): Promise<CommandEnd> {
  const { id, what, timeoutMs } = run;
  try {
    await engine.call(`start ${what}`, null, (docker) => docker.getContainer(id).start());
  } catch (error) {
    if (!(error instanceof DockerError) || error.status === null || error.status === 404) throw error;
    return { code: NOT_RUN, killedBy: null, timedOut: false, output: error.said };
  }
  const until = AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]);
  let view = await engine.container(id);
  while (view?.State.Running && !until.aborted) {
    await sleep(POLL_MS);
    view = await engine.container(id);
  }
  const timedOut = view?.State.Running === true;
  // 409: it has exited meanwhile.
  if (timedOut)
    await engine.call(`kill ${what}`, null, (docker) => docker.getContainer(id).kill()).catch(nullOnStatus(409));
  const lines = await containerLog(engine, { id, tty: false }, KEPT_LINES, null);
  const said = lines.map((line) => `${line}\n`).join('');
  const output = (view?.State.OOMKilled ? `${said}it ran out of memory\n` : said).slice(-KEPT_CHARACTERS);
  return {
    code: timedOut ? null : (view?.State.ExitCode ?? null),
    killedBy: timedOut ? 'SIGKILL' : null,
    timedOut,
    output,
  };
}

/**
 * The last lines that a container wrote since a time, oldest first.
 * @param sinceMs milliseconds since 1970; null: everything that is kept
 */
export async function containerLog(
  engine: DockerApi,
  container: { readonly id: string; readonly tty: boolean },
  maxLines: number,
  sinceMs: number | null,
): Promise<string[]> {
  const since = sinceMs === null ? 0 : sinceMs / 1000;
  const bytes = await engine.call(`read the log of ${container.id.slice(0, 12)}`, null, (docker) =>
    docker.getContainer(container.id).logs({ follow: false, stdout: true, stderr: true, tail: maxLines, since }),
  );
  const text = (container.tty ? bytes : withoutHeaders(bytes)).toString('utf8');
  return text.split(/\r?\n/).filter((line, index, lines) => line !== '' || index < lines.length - 1);
}

/** Without a TTY, Docker prefixes each chunk with a header: the stream, three zeros and the length. */
function withoutHeaders(bytes: Buffer): Buffer {
  const pieces: Buffer[] = [];
  for (let at = 0; at + HEADER_BYTES <= bytes.length;) {
    const end = at + HEADER_BYTES + bytes.readUInt32BE(at + 4);
    pieces.push(bytes.subarray(at + HEADER_BYTES, end));
    at = end;
  }
  return Buffer.concat(pieces);
}
