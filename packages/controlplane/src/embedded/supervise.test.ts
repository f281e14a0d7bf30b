import { expect, it } from 'vitest';
import { ChildServer } from './child-server.ts';
import { supervise } from './supervise.ts';

const log = { info: () => undefined, warn: () => undefined, error: () => undefined };

/** Runs the next script at each start. A missing script fails the start. */
function scripted(...scripts: string[]) {
  const started: ChildServer[] = [];
  const server = {
    started,
    start: async () => {
      const script = scripts.shift();
      if (script === undefined) throw new Error('the disk is full');
      started.push(new ChildServer({ name: 'Trial', program: 'sh', args: ['-c', script], logFile: '/dev/null' }));
    },
    exited: async () => started.at(-1)?.exited(),
    stop: async () => started.at(-1)?.stop(),
  };
  void server.start();
  return server;
}

it('restarts a server that exits, but not one that it stops', async () => {
  const server = scripted('exit 1', 'exit 0', 'exec sleep 600', 'exit 0');
  const supervised = supervise('Trial', server, log, [0, 0, 0]);
  await expect.poll(() => server.started.length).toBe(3);
  await supervised.stop();
  expect(server.started).toHaveLength(3);
  expect(() => process.kill(server.started[2].pid, 0)).toThrow('ESRCH');
});

it('gives up on a server that keeps failing, and says why', async () => {
  const { failed, stop } = supervise('Trial', scripted('exit 1', 'exit 1'), log, [0, 0, 0]);
  await expect(failed).rejects.toThrow('Trial still fails after 3 restarts. the disk is full');
  await stop();
});

it('repeats work that fails because the server has exited, and no other', async () => {
  const server = scripted('exec sleep 600', 'exec sleep 600');
  const { despiteRestarts, stop } = supervise('Trial', server, log, [0, 0]);
  const refused = () => Promise.reject(new Error('connection refused'));
  const crash = () => server.stop().then(refused);
  await expect(despiteRestarts(refused)).rejects.toThrow('connection refused');
  expect(await despiteRestarts(async () => (server.started.length === 1 ? crash() : 'done'))).toBe('done');
  await expect(despiteRestarts(crash)).rejects.toThrow('Trial still fails');
  await stop();
});
