import { describe, expect, it } from 'vitest';
import { checksumOf } from '../../host/file-hash.ts';
import type { StartOptions } from '../../runtime/contract/runtime-adapter.ts';
import { FakeHost } from '../../testing/fake/fake-host.ts';
import { FakeRuntime } from '../../testing/fake/fake-runtime.ts';
import { servicesInMemory } from '../../testing/fake/service-in-memory.ts';
import type { ActionParams } from '../executor/action.ts';
import { DEFAULT_BUDGETS } from '../record/upgrade-request.ts';
import { startNode, stopNode } from './stop-and-start.ts';

const OLD = checksumOf('old binary');
const NEW = checksumOf('new binary');

/** The old binary runs while the new one is installed: `Restart=always` has brought it back in between. */
function oldRuns(changes: Partial<ActionParams> = {}): { host: FakeHost; params: ActionParams } {
  const host = new FakeHost(OLD);
  host.wanted = true;
  host.spawn();
  host.installed = NEW;
  const runtime = new FakeRuntime(host);
  const params: ActionParams = {
    runtime,
    service: servicesInMemory()(runtime),
    purpose: 'upgrade',
    artifact: { name: 'node', url: '', checksum: NEW, member: null },
    configFiles: [],
    driftPolicy: 'fail',
    driftReporting: { showDiff: false, lastWritten: async () => null, report: () => undefined },
    backupDir: '/data/.upgrade-backup/attempt-1',
    earlierBackupDirs: [],
    budgets: DEFAULT_BUDGETS,
    before: {
      wantedRunning: true,
      mainPid: null,
      mainPidStartedAt: null,
      installedChecksum: OLD,
      runningChecksum: OLD,
    },
    installedChecksum: NEW,
    inDoubt: false,
    learn: () => undefined,
    signal: new AbortController().signal,
    onProgress: () => undefined,
    ...changes,
  };
  return { host, params };
}

it('is done only when the wanted artifact runs, not when any does', async () => {
  const { host, params } = oldRuns();
  expect(await startNode.isAlreadyDone(params)).toBe(false);
  host.process = null;
  host.spawn();
  expect(await startNode.isAlreadyDone(params)).toBe(true);
});

it('fails when what runs after the start is another artifact', async () => {
  const { params } = oldRuns();
  await expect(startNode.execute(params)).rejects.toMatchObject({ code: 'wrong_artifact_running' });
});

it('watches again what an interrupted try had started, since nobody saw it stay up', async () => {
  const { host, params } = oldRuns({ inDoubt: true });
  host.process = null;
  host.spawn();
  expect(await startNode.isAlreadyDone(params)).toBe(false);
});

it('passes on the start settings, including tolerated restarts', async () => {
  const { params } = oldRuns({ budgets: { ...DEFAULT_BUDGETS, stableMs: 7, toleratedRestarts: 3 } });
  const given: StartOptions[] = [];
  const start = params.runtime.start.bind(params.runtime);
  params.runtime.start = (options) => {
    given.push(options);
    return start(options);
  };
  await stopNode.execute(params);
  await startNode.execute(params);
  expect(given).toMatchObject([{ stableMs: 7, toleratedRestarts: 3 }]);
});

describe('a node that exits right after its stable time', () => {
  function endsAfterItsStart(times: number, toleratedRestarts: number) {
    const { host, params } = oldRuns({ budgets: { ...DEFAULT_BUDGETS, toleratedRestarts } });
    const start = params.runtime.start.bind(params.runtime);
    let starts = 0;
    params.runtime.start = async (options) => {
      await start(options);
      starts += 1;
      if (starts <= times) host.process = null;
    };
    return { params, starts: () => starts };
  }

  it('is watched again if its chain tolerates restarts (double_sign_check_height)', async () => {
    const { params, starts } = endsAfterItsStart(2, 5);
    await stopNode.execute(params);
    await startNode.execute(params);
    expect(starts()).toBe(3);
  });

  it('has failed where none is tolerated, and is not taken for another artifact', async () => {
    const { params } = endsAfterItsStart(1, 0);
    await stopNode.execute(params);
    await expect(startNode.execute(params)).rejects.toMatchObject({ code: 'start_failed' });
  });
});

it('is not done while the service is held, though somebody has started the wanted artifact', async () => {
  const { host, params } = oldRuns();
  host.process = null;
  host.spawn();
  host.held = true;
  expect(await startNode.isAlreadyDone(params)).toBe(false);
});

describe('a validator with double_sign_check_height', () => {
  /** It outlasts its stable time, and exits when it leaves block sync. */
  async function exitsSaying(lines: string[]) {
    const isInConsensus = async () => {
      const line = lines.shift();
      if (line !== undefined) Object.assign(host, { process: null, log: [line] });
      return true;
    };
    const { host, params } = oldRuns({ doubleSignCheck: { blocks: async () => 10, isInConsensus } });
    await stopNode.execute(params);
    return { host, params };
  }
  const FOUND = 'panic: Failed to start consensus state: found signature from the same key';

  it('is started again until it has passed the check, with no restart tolerated', async () => {
    const { host, params } = await exitsSaying([FOUND]);
    await startNode.execute(params);
    expect(host.journal.filter((line) => line === `start ${NEW}`)).toHaveLength(2);
    expect(host.process?.checksum).toBe(NEW);
  });

  it('fails by any other exit', async () => {
    const { params } = await exitsSaying(['panic: wrong app hash']);
    await expect(startNode.execute(params)).rejects.toMatchObject({ code: 'start_failed' });
  });

  it('stays down, also in the undo, if its signatures do not end', async () => {
    const { host, params } = await exitsSaying([FOUND]);
    params.service.parts.now = () => (host.log.includes(FOUND) ? 3_600_000 : 0);
    await expect(startNode.execute(params)).rejects.toThrow('another node signs with its key');
    await startNode.compensate(params);
    await stopNode.compensate(params);
    expect(host.process).toBeNull();
  });
});

it('leaves the restart of a pod after a fork to its kubelet, whose count of exits goes on', async () => {
  const { host, params } = oldRuns({ isOneWay: async () => true });
  Object.assign(params.runtime, { runtimeType: 'kubernetes' });
  await stopNode.execute(params);
  host.behaviours.set(NEW, 'crashes');
  host.journal.length = 0;
  const start = params.runtime.start.bind(params.runtime);
  params.runtime.start = (options) => {
    if (options.toleratedRestarts > 0) host.behaviours.set(NEW, 'runs');
    return start(options);
  };
  await startNode.execute(params);
  expect([host.journal, params.service.restartsUntilMs]).toEqual([[`start ${NEW}`, `start ${NEW}`], undefined]);
});
