import { type CrashCell, nameOf } from './crash-cells.ts';
import type { CrashGround } from './crash-ground.ts';
import { CrashLane, type CrashOutcome } from './crash-lane.ts';
import type { Watched } from './crash-results.ts';
import { ALL_FOLDERS } from './full-disk.ts';

/** A new host costs about as much as this many cells. */
const CELLS_PER_HOST = 4;

interface Job {
  readonly cell: CrashCell;
  readonly settle: (outcome: Promise<CrashOutcome>) => void;
}

/** The cells that need the same kind of host, and how many hosts are working on them. */
interface Queue {
  readonly jobs: Job[];
  hosts: number;
}

/** Runs cells on several hosts at once. A host is replaced after a violation. */
export class LanePool {
  /** By the cell's name. */
  readonly outcomes = new Map<string, Promise<CrashOutcome>>();
  readonly watched: Watched[] = [];
  /** Resolves when every cell has run and every host is gone. */
  readonly finished: Promise<unknown>;
  readonly #ground: CrashGround;
  readonly #queues = new Map<string, Queue>();
  #opened = 0;

  constructor(ground: CrashGround, cells: readonly CrashCell[], lanes: number) {
    this.#ground = ground;
    for (const cell of cells) {
      const kind = `${cell.adapter} ${needsSmallDisk(cell)}`;
      const queue = this.#queues.get(kind) ?? { jobs: [], hosts: 0 };
      this.#queues.set(kind, queue);
      const outcome = new Promise<CrashOutcome>((settle) => queue.jobs.push({ cell, settle }));
      outcome.catch(() => undefined); // the cell's test reports it
      this.outcomes.set(nameOf(cell), outcome);
    }
    this.finished = Promise.all(Array.from({ length: lanes }, () => this.#work()));
  }

  async #work(): Promise<void> {
    for (let queue = this.#neediest(); queue !== undefined; queue = this.#neediest()) {
      queue.hosts += 1;
      await this.#runOnOneHost(queue.jobs);
      queue.hosts -= 1;
    }
  }

  #neediest(): Queue | undefined {
    const waiting = [...this.#queues.values()].filter(({ jobs, hosts }) => jobs.length > hosts * CELLS_PER_HOST);
    return waiting.sort((a, b) => a.hosts - b.hosts || b.jobs.length - a.jobs.length)[0];
  }

  async #runOnOneHost(jobs: Job[]): Promise<void> {
    let opened: Promise<CrashLane> | undefined;
    for (let job = jobs.shift(); job !== undefined; job = jobs.shift()) {
      const { cell, settle } = job;
      opened ??= CrashLane.open(
        this.#ground,
        cell.adapter,
        `${cell.adapter}-${++this.#opened}`,
        needsSmallDisk(cell) ? ALL_FOLDERS : [],
      );
      const outcome = opened.then((lane) => lane.run(cell));
      settle(outcome);
      if ((await outcome.catch(() => null))?.violations.length !== 0) break;
    }
    const lane = await opened?.catch(() => undefined);
    if (lane === undefined) return;
    const { samples, most, doubles } = await lane.watched();
    this.watched.push({ looks: samples, most, doubles: doubles.map((double) => `${lane.adapter}: ${double}`) });
    await lane.close();
  }
}

/** A disk that can be filled is one that a power cut takes away, so such faults have hosts of their own. */
function needsSmallDisk({ fault }: CrashCell): boolean {
  return fault === 'disk_full';
}
