import { cp, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { create, type MessageInitShape } from '@bufbuild/protobuf';
import {
  ArtifactKind,
  type CommandResult,
  CommandSchema,
  CommandType,
  HookPoint,
  Operation,
  Outcome,
  type UpgradePayloadSchema,
} from '@hoodcloud/contracts/wire/agent-v1';
import { pino } from 'pino';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { checksumOf } from '../../host/file-hash.ts';
import { FakeHost } from '../../testing/fake/fake-host.ts';
import { FakeRuntime } from '../../testing/fake/fake-runtime.ts';
import { runAttempt } from '../attempt/attempt-run.ts';
import type { MomentWait } from '../executor/action.ts';
import type { ExecutionProgress } from '../executor/executor.ts';
import { AttemptStore } from '../record/attempt-store.ts';
import { DEFAULT_BUDGETS, recordedRequest } from '../record/upgrade-request.ts';
import { UpgradeHandler } from '../upgrade-handler.ts';

const URL = 'https://releases/new';
const ATTEMPT = 'rollout.node.1';
const forEver = (): Promise<void> => new Promise(() => undefined);

let folder: string;
let host: FakeHost;
let results: CommandResult[];
let progress: ExecutionProgress[];

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'hoodcloud-moment-'));
  host = new FakeHost(checksumOf('old binary'));
  host.wanted = true;
  host.spawn();
  [results, progress] = [[], []];
});
afterEach(() => rm(folder, { recursive: true, force: true }));

async function agent(wait: MomentWait, stateDir = 'state') {
  const store = await AttemptStore.open(join(folder, stateDir), () => undefined);
  const environment = { store, log: pino({ level: 'silent' }), faultPoint: async () => undefined, now: () => 1_000 };
  const runtime = new FakeRuntime(host);
  const component = { binaryName: 'node', dataDir: join(folder, 'data'), runtime, momentWait: () => wait };
  const handler = new UpgradeHandler(environment, [component], {
    onProgress: (_command, _attempt, step) => progress.push(step),
    onResult: (result) => results.push(result),
  });
  return { handler, environment, component };
}

async function upgrade(wait: MomentWait, fields: object = {}, expiresInMs = 600_000) {
  const payload: MessageInitShape<typeof UpgradePayloadSchema> = {
    attemptId: ATTEMPT,
    operation: Operation.UPGRADE,
    binaryName: 'node',
    artifact: { kind: ArtifactKind.FILE, url: URL, checksum: host.publish(URL, 'new binary') },
    healthProbes: {},
    ...fields,
  };
  const command = { commandId: 'command', type: CommandType.UPGRADE_WITH_HOOKS, expiresInMs, upgrade: payload };
  await (await agent(wait)).handler.handle(create(CommandSchema, command));
  return results.at(-1);
}

/** Leaves the state that an agent has on disk while it waits, in `crashed`. */
async function crashWhileWaiting(): Promise<void> {
  await new Promise<void>((waits) => {
    void upgrade(() => {
      waits();
      return forEver();
    });
  });
  await cp(join(folder, 'state'), join(folder, 'crashed'), { recursive: true });
}

it('says what it waits for while the node still runs, and asks about duties afterwards', async () => {
  const duty = { name: 'own', point: HookPoint.DUTY, command: ['/bin/ask'], timeoutMs: 5_000, repeatable: true };
  const hooks = [{ ...duty, askAgain: { exitCodes: [75], longestWaitMs: 1_000 } }];
  const result = await upgrade(async ({ report }) => report(host.process ? 'it has voted' : 'too late'), { hooks });
  expect(result?.outcome).toBe(Outcome.COMPLETED);
  expect(result?.steps.map(({ actionName }) => actionName).join()).toContain('choose_moment,duty:own,stop_node');
  expect(progress.find(({ note }) => note.startsWith('waiting'))).toMatchObject({
    phase: 'PREPARING',
    note: expect.stringMatching(/^waiting for a good moment to stop: after it has voted, in .* at the latest$/),
  });
});

it('upgrades a node that cannot be read', async () => {
  expect(await upgrade(() => Promise.reject(new TypeError('odd')))).toMatchObject({ outcome: Outcome.COMPLETED });
});

it('ends a wait early enough for the command to finish by its deadline', async () => {
  const expiresInMs = DEFAULT_BUDGETS.stopMs + DEFAULT_BUDGETS.startMs + 50;
  const wait = vi.fn<MomentWait>(forEver);
  expect(await upgrade(wait, {}, expiresInMs)).toMatchObject({ outcome: Outcome.COMPLETED });
  expect(wait.mock.lastCall?.[0].signal.aborted).toBe(true);
});

it.each<[string, object, () => unknown]>([
  ['a fork', { fork: { height: 9n } }, () => undefined],
  ['a rollback', { healthProbes: undefined }, () => undefined],
  ['a node that is down', {}, () => Object.assign(host, { process: null })],
])('does not delay %s', async (_, fields, prepare) => {
  prepare();
  const wait = vi.fn<MomentWait>(async () => undefined);
  expect(await upgrade(wait, fields)).toMatchObject({ outcome: Outcome.COMPLETED });
  expect(wait).not.toHaveBeenCalled();
});

it('does not wait again for the undo of a release that crashes', async () => {
  const artifact = { kind: ArtifactKind.FILE, url: `${URL}2`, checksum: host.publish(`${URL}2`, 'bad', 'crashes') };
  const wait = vi.fn<MomentWait>(async () => undefined);
  expect(await upgrade(wait, { artifact })).toMatchObject({ outcome: Outcome.ROLLED_BACK });
  expect(wait).toHaveBeenCalledOnce();
});

it('waits again after a crash of the agent', async () => {
  await crashWhileWaiting();
  const wait = vi.fn<MomentWait>(async () => undefined);
  const { handler } = await agent(wait, 'crashed');
  await handler.resume();
  await handler.idle();
  expect(wait).toHaveBeenCalledOnce();
  expect(results).toMatchObject([{ outcome: Outcome.COMPLETED }]);
});

it('gives way to a fork that becomes due, and leaves the node running', async () => {
  await crashWhileWaiting();
  const [due, before] = [new AbortController(), host.process];
  const { environment, component } = await agent(() => {
    due.abort(new Error('the swap is due'));
    return forEver();
  }, 'crashed');
  const record = await environment.store.load(ATTEMPT);
  if (record === null) throw new Error('the attempt has no record');
  await runAttempt(environment, component, record, recordedRequest(record), () => undefined, { due: due.signal });
  expect(record.progress.failure).toMatchObject({ action: 'choose_moment', message: 'the swap is due' });
  expect(host.process).toBe(before);
});
