import { dockerAvailable } from '@hoodcloud/testkit/docker-lab/docker-lab';
import { byRun } from '@hoodcloud/testkit/full-run';
import { AGENT_ON_HOST } from '@hoodcloud/testkit/host-lab/agent-on-host';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type CrashCell, type Fault, nameOf, sampleCells } from './crash-cells.ts';
import { CrashGround } from './crash-ground.ts';
import { CrashLane } from './crash-lane.ts';
import { ALL_FOLDERS } from './full-disk.ts';
import { type Adapter, RUNTIMES } from './runtimes.ts';
import { SERVICE } from './small-service.ts';

const IS_WHOLE = process.env.HOODCLOUD_CRASH !== undefined || byRun({ sample: false, full: true });
const ADAPTERS: readonly Adapter[] = ['systemd', 'docker', 'process'];
const STATE = 'db/priv_validator_state.json';
const POINTS = [
  'during:prepare_checkpoint',
  'during:take_checkpoint',
  'after:take_checkpoint',
  'before-undo:take_checkpoint',
  'during-undo:take_checkpoint',
  'after-undo:take_checkpoint',
];
/** A disk that can be filled needs a host of its own. These steps use no network, so its faults are left out. */
const FAULTS: readonly (readonly Fault[])[] = [['agent_killed', 'power_lost', 'read_only'], ['disk_full']];

describe.skipIf(!dockerAvailable())('a fault in a checkpoint or its restore', () => {
  let ground: CrashGround;
  beforeAll(async () => {
    ground = await CrashGround.prepare();
  });
  afterAll(() => ground?.close());

  async function runOnOneHost(adapter: Adapter, cells: readonly CrashCell[]): Promise<void> {
    let host: Host;
    let signed = 1;
    const inData = (script: string) => host.sh(`cd ${SERVICE.dataDir}; ${script}`);
    const isSmall = cells[0]?.fault === 'disk_full';
    const lane = await CrashLane.open(ground, adapter, `${adapter}-${Number(isSmall)}`, isSmall ? ALL_FOLDERS : [], {
      releases: ground.releasesOf(adapter === 'docker' ? 'image' : 'file'),
      component: RUNTIMES[adapter].component,
      checkpoint: 'required',
      install: async (created) => {
        host = created;
        await inData(
          `mkdir db; for n in $(seq 20); do echo $n > db/$n.ldb; done; echo old > db/CURRENT; echo 1 > ${STATE}`,
        );
      },
      forget: async () => void (await inData(`rm -rf ${AGENT_ON_HOST.stateDir}/checkpoints/*/* .upgrade-checkpoint`)),
      migrate: async () =>
        void (await inData(`rm db/1*.ldb; mkdir v2; echo new | tee db/CURRENT v2/30.ldb; echo ${++signed} > ${STATE}`)),
      ignores: (path) => path.includes('.upgrade-checkpoint') || path.endsWith(STATE),
    });
    try {
      for (const cell of cells) {
        // The lane compares every file of the host, and so the chain data, with its state before the upgrade.
        const { violations, log, reported } = await lane.run(cell);
        console.log(`${nameOf(cell)}: ${reported}`);
        expect(violations, `${nameOf(cell)}; see ${log}`).toEqual([]);
        expect(Number(await inData(`cat ${STATE}`))).toBe(signed);
        if (reported !== 'completed') continue;
        expect((await inData('diff -r db .upgrade-checkpoint/*/saved/db || true')).trim()).toBe(
          'Only in db: priv_validator_state.json',
        );
      }
    } finally {
      await lane.close();
    }
  }

  it.concurrent.each(ADAPTERS)(
    'under %s leaves the data whole and the signing state current',
    { timeout: 7_200_000 },
    async (adapter) => {
      for (const faults of IS_WHOLE ? FAULTS : FAULTS.slice(0, 1)) {
        const cells = faults.flatMap((fault) =>
          POINTS.map(
            (point): CrashCell => ({ adapter, fault, point, release: point.includes('undo') ? 'recalled' : 'good' }),
          ),
        );
        await runOnOneHost(adapter, IS_WHOLE ? cells : sampleCells(cells, 9, 2 * ADAPTERS.indexOf(adapter) + 1));
      }
    },
  );
});
