import { dockerAvailable } from '@hoodcloud/testkit/docker-lab/docker-lab';
import { AGENT_ON_HOST } from '@hoodcloud/testkit/host-lab/agent-on-host';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { CrashCell } from './crash-cells.ts';
import { CrashGround } from './crash-ground.ts';
import { CrashLane } from './crash-lane.ts';
import { makeReadOnly, type Stage, whileFull, whileReadOnly } from './faults.ts';
import { ALL_FOLDERS } from './full-disk.ts';
import { crashLayout, LAYOUTS, type LayoutName } from './release-layouts.ts';

const OPTIONS = { timeout: 1_800_000 };
const ROLLBACKS: readonly Pick<CrashCell, 'release' | 'point'>[] = [
  { release: 'good', point: 'after:install_artifact' },
  { release: 'recalled', point: 'before-undo:start_node' },
];

/** A directory that is exchanged, or replaced by a symlink, cannot be a mount point. */
function foldersOf(layout: LayoutName): string[] {
  if (layout === 'files' || layout === 'directory') return ALL_FOLDERS;
  return ['/opt', '/var/lib/dpkg', ...ALL_FOLDERS.filter((folder) => folder !== '/opt/app')];
}

/** The agent's state is read-only too, and the agent is restarted before the disk is repaired. */
async function allReadOnly({ crash, pid, hasEnded }: Stage): Promise<void> {
  const makeWritable = await makeReadOnly(crash, ALL_FOLDERS);
  await crash.signalAgent('CONT', pid);
  await until('the agent to say how it ended', hasEnded);
  const since = await crash.now();
  await crash.host.must('systemctl', 'restart', AGENT_ON_HOST.unit);
  await until('the new agent to fail too', async () => (await crash.logSince(since)).includes('command finished'));
  await makeWritable();
}

describe.skipIf(!dockerAvailable())('disk faults beyond the matrix', () => {
  let ground: CrashGround;
  beforeAll(async () => {
    ground = await CrashGround.prepare();
  });
  afterAll(() => ground?.close());

  /** @returns how each rollback was reported */
  async function rollBack(
    lane: CrashLane,
    fault: CrashCell['fault'],
    harm: (stage: Stage) => Promise<void>,
    rollbacks = ROLLBACKS,
  ) {
    const reports: string[] = [];
    for (const rollback of rollbacks) {
      const { violations, log, reported } = await lane.run({ adapter: lane.adapter, fault, ...rollback }, harm);
      expect(violations, `${fault} ${rollback.point}; see ${log}`).toEqual([]);
      reports.push(reported);
    }
    return reports;
  }

  it.concurrent.each(LAYOUTS)('%s: rolls back on a full disk, and after a read-only one', OPTIONS, async (name) => {
    const lane = await CrashLane.open(ground, 'systemd', name, foldersOf(name), await crashLayout(name, ground));
    // dpkg can only use space that is free, so nothing else may take it.
    await rollBack(lane, 'disk_full', (stage) => whileFull(stage, name === 'package'));
    await rollBack(lane, 'read_only', (stage) => whileReadOnly(stage, foldersOf(name).slice(0, 1)), ROLLBACKS.slice(1));
    await lane.close();
  });

  it.concurrent.each(['systemd', 'docker', 'process'] as const)(
    '%s: finishes the rollback after a restart on a read-only disk',
    OPTIONS,
    async (adapter) => {
      const lane = await CrashLane.open(ground, adapter, adapter, []);
      const reports = await rollBack(lane, 'read_only', allReadOnly);
      expect(reports).toEqual(ROLLBACKS.map(() => 'failed_rollback, then rolled_back'));
      await lane.close();
    },
  );

  it.concurrent("rolls back when Docker's own disk is full", OPTIONS, async () => {
    const lane = await CrashLane.open(ground, 'docker', 'engine', ['/var/lib/docker']);
    await rollBack(lane, 'disk_full', (stage) => whileFull(stage, true));
    await lane.close();
  });
});
