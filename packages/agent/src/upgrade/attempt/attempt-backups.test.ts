import { mkdir, mkdtemp, readdir, rm, utimes } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { expect, it, onTestFinished } from 'vitest';
import { backupRoot } from '../../runtime/backup/backup-manifest.ts';
import { FakeHost } from '../../testing/fake/fake-host.ts';
import { FakeRuntime } from '../../testing/fake/fake-runtime.ts';
import { servicesInMemory } from '../../testing/fake/service-in-memory.ts';
import { newRecord } from '../record/attempt-record.ts';
import { AttemptStore } from '../record/attempt-store.ts';
import { forgetOld } from './attempt-backups.ts';
import { findBeforeState } from './begin-attempt.ts';

it('prunes only its own backups in a directory that it shares with another component', async () => {
  const dataDir = await mkdtemp(join(tmpdir(), 'hoodcloud-backups-'));
  onTestFinished(() => rm(dataDir, { recursive: true }));
  const store = await AttemptStore.open(dataDir, () => undefined);
  const before = await findBeforeState(servicesInMemory()(new FakeRuntime(new FakeHost('sha256:old'))), 0);
  const attempts = ['validator-1', 'beacon-1', 'beacon-2', 'beacon-3', 'validator-2', 'beacon-4'];
  for (const [createdAtMs, attemptId] of attempts.entries()) {
    const record = newRecord({ attemptId, binaryName: attemptId.split('-')[0], payload: {}, createdAtMs }, before);
    await store.save({ ...record, outcome: 'completed' });
    const dir = join(backupRoot(dataDir), attemptId);
    await mkdir(dir, { recursive: true });
    await utimes(dir, createdAtMs, createdAtMs);
  }
  const runtime = { isBackedUp: async () => true, removeBackup: (dir) => rm(dir, { recursive: true }) };
  await forgetOld({ store, log: pino({ level: 'silent' }) }, { binaryName: 'beacon', dataDir, runtime });
  expect((await readdir(backupRoot(dataDir))).sort()).toEqual(attempts.filter((one) => one !== 'beacon-1').sort());
});
