import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { create } from '@bufbuild/protobuf';
import { type Command, CommandResultSchema, CommandSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { pino } from 'pino';
import { expect, it, onTestFinished } from 'vitest';
import { CommandCredentials } from '../runtime/artifacts/download/command-credentials.ts';
import { AttemptStore } from '../upgrade/record/attempt-store.ts';
import { CommandRouter } from './command-router.ts';

it("keeps a command's download credentials out of the handler, and on disk only until its result", async () => {
  const stateDir = await mkdtemp(join(tmpdir(), 'hoodcloud-router-'));
  onTestFinished(() => rm(stateDir, { recursive: true }));
  const credentials = new CommandCredentials(stateDir);
  const store = await AttemptStore.open(stateDir, () => undefined);
  const router = new CommandRouter({
    store,
    credentials,
    log: pino({ level: 'silent' }),
    send: () => true,
    now: Date.now,
  });
  const handled: Command[] = [];
  await router.start({ handle: async (command) => void handled.push(command), acknowledge: async () => undefined });
  const downloadCredentials = [{ urlPrefix: 'https://releases.test', header: 'authorization', value: 'SECRET' }];
  const command = create(CommandSchema, { commandId: 'one', expiresInMs: 600_000, downloadCredentials });

  router.onCommand(command);
  expect(handled).toMatchObject([{ commandId: 'one', downloadCredentials: [] }]);
  expect(await new CommandCredentials(stateDir).current()).toEqual(downloadCredentials);

  router.onResult(create(CommandResultSchema, { commandId: 'one' }));
  router.onCommand(command); // delivered again
  expect(await credentials.current()).toEqual([]);
});
