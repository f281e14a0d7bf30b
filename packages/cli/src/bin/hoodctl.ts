#!/usr/bin/env node
import { proxiedFetch } from '@hoodcloud/contracts/network/proxied-fetch';
import { runCli } from '../app/run-cli.ts';

const interrupt = new AbortController();
// All three signals end a watch the same way, so that it restores the terminal first. Our listener stays until the
// others have run, because Ink exits immediately when its listener is the only one. A second signal exits at once.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  const end = () => {
    interrupt.abort();
    setImmediate(() => process.off(signal, end));
  };
  process.on(signal, end);
}
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code === 'EPIPE') process.exit(0); // `hoodctl … | head` has read enough
  throw error;
});

process.exitCode = await runCli(process.argv.slice(2), {
  env: process.env,
  out: process.stdout,
  err: process.stderr,
  terminal: process.stdin.isTTY && process.stdout.isTTY ? { stdin: process.stdin, stdout: process.stdout } : null,
  fetch: proxiedFetch(),
  now: () => new Date(),
  interrupted: interrupt.signal,
});
