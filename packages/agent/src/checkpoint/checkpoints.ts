import { dirname } from 'node:path';
import { AgentError, describeError } from '../errors/agent-error.ts';
import { removeFolderIfEmpty } from '../host/atomic-file.ts';
import { isDiskFull } from '../host/host-error.ts';
import { inTurnOf } from '../host/timers.ts';
import {
  bytesOf,
  type CheckpointPlan,
  type CheckpointRequest,
  type CheckpointSettings,
  planCheckpoint,
  spareBytes,
} from './checkpoint-plan.ts';
import { type CheckpointRecord, CheckpointRecords } from './checkpoint-records.ts';
import { lstatIfThere, removeTree } from './pinned-directory.ts';
import { damageOf, finishMoves, requireNoWriter, totalsOf } from './restore-data.ts';
import { SavedTree, storeOf } from './saved-tree.ts';
import { withNodeConfig } from './scope.ts';
import { filesOf, surveyData } from './survey.ts';

const DEFAULT_KEEP_HOURS = 72;

/** `open`: its attempt may still be undone, so it does not expire. `vital`: it is not given up for space either. */
export type CheckpointUse = 'none' | 'open' | 'vital';

export interface ListedCheckpoint extends CheckpointRecord {
  readonly expiresAtMs: number;
}

/** The checkpoints of one component's chain data, by attempt. Every method can be repeated after a crash. */
export class Checkpoints {
  readonly keepHours: number;
  readonly #settings: CheckpointSettings;
  readonly #records: CheckpointRecords;
  /** By attempt and volume: what was saved before the stop. */
  readonly #prepared = new Map<string, ReadonlyMap<string, SavedTree>>();
  readonly #turns = new Map<string, Promise<unknown>>();

  constructor(settings: CheckpointSettings) {
    this.#settings = settings;
    this.#records = new CheckpointRecords(settings.stateDir);
    this.keepHours = settings.keepHours ?? DEFAULT_KEEP_HOURS;
  }

  /** Changes nothing. @throws AgentError that says why no checkpoint is possible */
  plan(request: CheckpointRequest, signal: AbortSignal): Promise<CheckpointPlan> {
    return planCheckpoint(this.#settings, request, signal);
  }

  find(attemptId: string): Promise<CheckpointRecord | null> {
    return this.#records.find(attemptId);
  }

  /** Newest first. */
  async list(): Promise<ListedCheckpoint[]> {
    return (await this.#records.list()).map((record) => ({
      ...record,
      expiresAtMs: Math.round(
        (record.state === 'ready' ? record.takenAtMs : record.changedAtMs) + this.keepHours * 3_600_000,
      ),
    }));
  }

  /** Whether the latest plan for an upgrade to this release showed a checkpoint. */
  async isPromised(release: string): Promise<boolean> {
    return (await this.#records.promised()).includes(release);
  }

  async setPromised(release: string, isPromised: boolean): Promise<void> {
    const known = await this.#records.promised();
    if (known.includes(release) === isPromised) return;
    await this.#records.writePromised(isPromised ? [...known, release] : known.filter((one) => one !== release));
  }

  /** Saves what it can while the node runs. @throws AgentError that says why no checkpoint is possible */
  async prepare(
    attemptId: string,
    request: CheckpointRequest,
    signal: AbortSignal,
    onPlanned?: () => void,
  ): Promise<void> {
    const plan = await this.plan(request, signal).catch(async (error: unknown) => {
      if (!isDiskFull(error)) throw error;
      for (const old of await this.list()) if (old.state === 'restored') await this.delete(old.attemptId);
      return this.plan(request, signal);
    });
    onPlanned?.();
    await this.#begin(attemptId, plan, signal).catch(async (error: unknown) => {
      if (plan.cloning.length === 0 || signal.aborted) throw error;
      // btrfs does not clone a file that has copy-on-write turned off.
      await this.#begin(attemptId, await planCheckpoint(this.#settings, request, signal, false), signal);
    });
  }

  #begin(attemptId: string, plan: CheckpointPlan, signal: AbortSignal): Promise<void> {
    const { scope, release, survey, cloning, writers, method, sizeBytes } = plan;
    return this.#inTurn(attemptId, async (earlier) => {
      if (earlier !== null) await this.#purge(await this.#records.move(earlier, 'dropped'));
      const volumes = survey.volumes.map((volume) => totalsOf(volume.root, volume));
      const trees = new Map(volumes.map(({ root }) => [root, new SavedTree(root, attemptId, cloning.includes(root))]));
      this.#prepared.set(attemptId, trees);
      await this.#records.write(
        { attemptId, scope, release, volumes, cloning, writers, method, sizeBytes, takenAtMs: Date.now() },
        'partial',
      );
      for (const volume of survey.volumes) await trees.get(volume.root)?.update(volume, false, signal);
    });
  }

  /** Completes a prepared checkpoint. The node must be stopped. */
  take(attemptId: string, signal: AbortSignal): Promise<void> {
    return this.#inTurn(attemptId, async (record) => {
      if (record?.state === 'ready') return;
      if (record?.state !== 'partial') throw new AgentError('no_checkpoint', 'it was deleted before the stop');
      const trees = this.#prepared.get(attemptId);
      this.#prepared.delete(attemptId);
      const listings = await Promise.all([...(trees?.values() ?? [])].map((tree) => tree.listings(signal)));
      const survey = await surveyData(record.scope, signal, new Map(listings.flat()));
      await requireNoWriter(survey, record.writers);
      for (const volume of survey.volumes) {
        const tree =
          trees?.get(volume.root) ?? new SavedTree(volume.root, attemptId, record.cloning.includes(volume.root));
        await tree.update(volume, true, signal);
      }
      const taken = {
        ...record,
        // What is a key now stays one, whatever the new release does to it or to the config that names it.
        scope: withNodeConfig({ ...record.scope, livePaths: [...record.scope.livePaths, ...survey.keys] }),
        volumes: survey.volumes.map((volume) => totalsOf(volume.root, volume)),
        sizeBytes: bytesOf(survey.volumes.flatMap(filesOf)),
        takenAtMs: Date.now() + 1, // file times have fractions of a millisecond
      };
      await this.#records.write(taken, 'partial');
      await this.#records.move(taken, 'ready');
    });
  }

  /**
   * Why `restore` cannot bring the data back; null if it can, or has.
   * @param by the rollback that asks; absent for the attempt's own undo
   */
  async obstacle(attemptId: string, by?: string): Promise<string | null> {
    const record = await this.find(attemptId);
    if (record === null || record.state === 'partial' || record.state === 'dropped') {
      return 'none was taken, or it has expired or was deleted';
    }
    if (record.state !== 'ready') return record.restoredBy === by ? null : 'an earlier rollback has used it';
    return damageOf(record).catch((error: unknown) => describeError(error).message);
  }

  /** Puts the saved data in place of the live data, which is kept. Ask `obstacle` first. The node must be stopped. */
  restore(attemptId: string, by?: string): Promise<void> {
    return this.#inTurn(attemptId, async (record) => {
      if (record === null || record.state === 'partial' || record.state === 'dropped') {
        throw new AgentError('checkpoint_gone', `the checkpoint of attempt ${attemptId} was deleted`);
      }
      if (record.state !== 'ready') return void (await finishMoves(this.#records, record));
      await requireNoWriter(await surveyData(record.scope));
      const { restoredBy, ...rest } = record;
      const claimed = { ...rest, ...(by !== undefined && { restoredBy: by }) };
      if (restoredBy !== by) await this.#records.write(claimed, 'ready');
      await finishMoves(this.#records, await this.#records.move(claimed, 'clearing'));
    });
  }

  /** Undoes the restore of rollback `by`. If the newer data is gone, the older stays, and is migrated again. */
  revert(attemptId: string, by: string): Promise<void> {
    return this.#inTurn(attemptId, async (found) => {
      if (found?.restoredBy !== by) return;
      const record = await finishMoves(this.#records, found);
      if (record.state === 'restored') await finishMoves(this.#records, await this.#records.move(record, 'unfilling'));
    });
  }

  /** Gives up a checkpoint that was not restored. The next sweep deletes its files, outside the downtime. */
  abandon(attemptId: string): Promise<void> {
    return this.#inTurn(attemptId, async (record) => {
      this.#prepared.delete(attemptId);
      if (record?.state === 'partial' || record?.state === 'ready') await this.#records.move(record, 'dropped');
    });
  }

  /** Deletes a checkpoint, or the data that its restore replaced. @returns false in the middle of a restore */
  delete(attemptId: string): Promise<boolean> {
    return this.#inTurn(attemptId, async (record) => {
      if (record === null) return true;
      const isRestored = record.state === 'restored' || record.state === 'spent';
      if (!isRestored && !['partial', 'ready', 'dropped'].includes(record.state)) return false;
      this.#prepared.delete(attemptId);
      await this.#purge(await this.#records.move(record, isRestored ? 'spent' : 'dropped'));
      return true;
    });
  }

  /**
   * Deletes what has expired. While a disk is below its floor, replaced data goes too, and then the oldest checkpoints.
   * @returns what was deleted, and why
   */
  async sweep(
    now: number,
    useOf: (attemptId: string) => Promise<CheckpointUse>,
  ): Promise<{ attemptId: string; why: string }[]> {
    const rank = ({ state }: CheckpointRecord): number => ['restored', 'ready', 'partial'].indexOf(state);
    const deleted = [];
    for (const record of (await this.list()).toReversed().sort((a, b) => rank(a) - rank(b))) {
      const { attemptId, state } = record;
      if (state === 'spent' || state === 'dropped') {
        await this.#inTurn(
          attemptId,
          async (found) => found?.state === state && this.#purge(found, now >= record.expiresAtMs),
        );
        continue;
      }
      const why = await this.#whyDelete(record, now, await useOf(attemptId));
      if (why !== null && !this.#turns.has(attemptId) && (await this.delete(attemptId)))
        deleted.push({ attemptId, why });
    }
    return deleted;
  }

  async #whyDelete(record: ListedCheckpoint, now: number, use: CheckpointUse): Promise<string | null> {
    if (use === 'none' && now >= record.expiresAtMs) return 'it has expired';
    if (use === 'none' && record.state === 'partial' && !this.#prepared.has(record.attemptId))
      return 'it is incomplete';
    if (use === 'vital' && record.state !== 'restored') return null;
    for (const { root, files } of record.volumes) {
      if (files > 0 && lstatIfThere(root) && (await spareBytes(this.#settings, root)) < 0)
        return `${root} is nearly full`;
    }
    return null;
  }

  async #purge(record: CheckpointRecord, isExpired = false): Promise<void> {
    for (const { root } of record.volumes) {
      const store = storeOf(root, record.attemptId);
      if (record.state === 'spent' && !lstatIfThere(store)) continue;
      await removeTree(store);
      await removeFolderIfEmpty(dirname(store));
    }
    if (record.state === 'dropped' || isExpired) await this.#records.remove(record);
  }

  /** The sweep runs beside upgrades, so work on one checkpoint is serialized. */
  async #inTurn<T>(attemptId: string, work: (record: CheckpointRecord | null) => Promise<T>): Promise<T> {
    return inTurnOf(this.#turns, attemptId, async () => work(await this.find(attemptId)));
  }
}
