import { chown, mkdir, realpath } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { attributesOf, followLinks, renameDurably, syncFolder } from '../../host/atomic-file.ts';
import type { FileHashes } from '../../host/file-hash.ts';
import { explainingHostErrors } from '../../host/host-error.ts';
import { makeListable } from '../../host/listable-directory.ts';
import { backUpFiles } from '../backup/file-backup.ts';
import { type RuntimeAdapter, RuntimeError } from '../contract/runtime-adapter.ts';
import {
  type CosmovisorLayout,
  isNamedAfterPlan,
  planDirectoryName,
  readNodePlan,
  readPlanRecord,
  writePlanRecord,
} from '../cosmovisor/layout.ts';
import { type CosmovisorSettings, readSettings } from '../cosmovisor/settings.ts';
import { isSamePlanName } from '../service/plan-file.ts';
import { releaseChecksum } from '../tree/inventory.ts';
import { shareLiveFiles, signingStateIn } from '../tree/live-files.ts';
import { placeStagedTree, readStaged, withdrawStagedTree } from '../tree/staged-release.ts';
import { type ReleasePath, releasePath } from './release-path.ts';
import {
  installRelease,
  keepReleaseRecord,
  pointLink,
  type ReleaseRecord,
  removeIfEmpty,
  surveyRelease,
} from './release-switch.ts';

/**
 * A fork on a node under Cosmovisor, and how the host was found before it. It is stored with the staged order and the
 * attempt, because Cosmovisor may switch while the agent is down.
 */
export interface CosmovisorFork {
  readonly planName: string;
  /** Kept because Cosmovisor may have exited by the time of the switch. Absent in records of 0.2.0. */
  readonly settings?: CosmovisorSettings;
  /** Null when `current` was the plan's directory already, so that the binary is replaced where it is. */
  readonly move: CosmovisorMove | null;
}

export interface CosmovisorMove {
  readonly place: ReleasePath;
  /** The link as it was, and which file and directories are the agent's. */
  readonly found: ReleaseRecord;
  readonly previousChecksum: string | null;
  /**
   * An earlier attempt was undone. Cosmovisor considers the plan applied, and its directory may hold the failed binary.
   */
  readonly followsFailure: boolean;
}

/** An adapter whose node may run under Cosmovisor. */
export interface MayUseCosmovisor {
  /** The node's Cosmovisor directories; null when it is not laid out for Cosmovisor. */
  cosmovisor(): Promise<Cosmovisor | null>;
}

/** The Cosmovisor of an adapter's node, or null. */
export async function cosmovisorOf(runtime: RuntimeAdapter & Partial<MayUseCosmovisor>): Promise<Cosmovisor | null> {
  return (await runtime.cosmovisor?.()) ?? null;
}

/** The files of one node under Cosmovisor. Every change is safe to repeat. */
export class Cosmovisor {
  readonly layout: CosmovisorLayout;
  readonly #hashes: FileHashes;
  readonly #keepFiles: readonly string[];

  constructor(layout: CosmovisorLayout, hashes: FileHashes, keepFiles: readonly string[] = []) {
    this.#keepFiles = keepFiles;
    this.layout = layout;
    this.#hashes = hashes;
  }

  /**
   * Finds the plan's directory and records the present state.
   * @param pid a process with Cosmovisor's environment
   * @param staged what an earlier survey for the same release found
   * @throws RuntimeError `invalid_payload` for a name that no directory can have
   */
  async survey(planName: string, pid: number | null, staged: CosmovisorFork | null): Promise<CosmovisorFork> {
    const earlier = staged?.move ?? null;
    if (staged !== null && earlier !== null && !(await this.#wasMovedElsewhere(earlier))) return staged;
    const { current, upgrades, inside } = this.layout;
    const settings = await readSettings(pid);
    if (isNamedAfterPlan(basename(await followLinks(current)), planName)) return { planName, settings, move: null };
    const name = planDirectoryName(planName, settings.keepsCase);
    if (name === null) throw new RuntimeError('invalid_payload', `Cosmovisor has no directory for "${planName}"`);
    const [state] = await signingStateIn(await followLinks(current));
    if (state !== undefined) {
      throw new RuntimeError(
        'release_has_more',
        `${join(current, state)} is signing state, which Cosmovisor would leave behind at its switch: move it to the data directory`,
      );
    }
    await this.#ensureUpgradesDirectory();
    const place = await releasePath(join(current, inside), upgrades, name);
    const fresh = await surveyRelease(place);
    const { binary, folders } = earlier?.place.binary === place.binary ? earlier.found : fresh;
    const previousChecksum = await releaseChecksum(join(place.oldRoot, inside), this.#hashes);
    const followsFailure = await this.hasApplied(planName);
    return {
      planName,
      settings,
      move: { place, found: { ...fresh, binary, folders }, previousChecksum, followsFailure },
    };
  }

  /** The node's plan, if a release of this name is that plan's. */
  async planOfRelease(releaseName: string): Promise<string | null> {
    const plan = await readNodePlan(this.layout);
    return plan !== null && isNamedAfterPlan(releaseName, plan.name) ? plan.name : null;
  }

  /** Whether Cosmovisor considers the plan applied. */
  async hasApplied(planName: string): Promise<boolean> {
    return isSamePlanName((await readPlanRecord(this.layout.current))?.name ?? '', planName);
  }

  /** Whether Cosmovisor has a reason to act on the plan. */
  async isDue(planName: string): Promise<boolean> {
    return (await this.#nodePlanText(planName)) !== null && !(await this.hasApplied(planName));
  }

  async hasSwitched({ place }: CosmovisorMove): Promise<boolean> {
    return (await this.#currentDirectory()) === place.newRoot;
  }

  /** Whether the plan's directory has the binary with this checksum. */
  async holds({ place }: CosmovisorMove, checksum: string | null): Promise<boolean> {
    return checksum !== null && (await releaseChecksum(place.binary, this.#hashes)) === checksum;
  }

  /**
   * Moves a verified release to where Cosmovisor looks for it.
   * @param acquired the binary, or the staging directory of several files
   */
  async place(move: CosmovisorMove, acquired: string): Promise<void> {
    const { place, found } = move;
    await explainingHostErrors(`stage ${place.binary}`, async () => {
      const staged = readStaged(acquired);
      const isThere = acquired === place.binary || (await this.holds(move, staged?.checksum ?? null));
      // It may be the operator's, so it is kept.
      if (!isThere && (await attributesOf(place.binary)) !== null) {
        await renameDurably(place.binary, join(place.folder, `.failed-${basename(place.newRoot)}-${Date.now()}`));
      }
      if (staged?.kind === 'tree') await placeStagedTree(acquired, staged);
      else await installRelease(place, found, acquired);
      if (!(await this.hasSwitched(move))) await this.#shareKeys(move);
    });
  }

  /**
   * Takes the agent's binary out of Cosmovisor's reach, unless it runs already. What the operator placed stays.
   * @param downloadName under which it is kept in `upgrades`, where an upgrade finds it again
   */
  async withdraw(move: CosmovisorMove, checksum: string, downloadName: string): Promise<void> {
    const { place, found } = move;
    if (await this.hasSwitched(move)) return;
    const isOurs = found.binary !== null && (await this.holds(move, checksum));
    if (isOurs && !(await withdrawStagedTree(place.folder, place.binary))) {
      await renameDurably(place.binary, join(place.folder, downloadName));
      await syncFolder(dirname(place.binary));
    }
    for (const folder of found.folders.toReversed()) await removeIfEmpty(folder);
  }

  /** Backs up the release from before the fork, whether or not Cosmovisor has switched by now. */
  async backUp(
    planName: string,
    { place, found }: CosmovisorMove,
    backup: { readonly backupDir: string; readonly configPaths: readonly string[]; readonly signal: AbortSignal },
  ): Promise<void> {
    // Without the plan in the old directory, Cosmovisor would answer an undo by switching to the failed binary again.
    const applied = await this.#planText(planName, place.newRoot);
    const plans = [
      ...(applied === null ? [] : [{ directory: place.oldRoot, text: applied }]),
      { directory: place.newRoot, text: null },
    ];
    await makeListable(backup.backupDir);
    await keepReleaseRecord(backup.backupDir, { ...found, plans });
    await backUpFiles({ ...backup, artifactPath: join(place.oldRoot, place.inside), hashes: this.#hashes });
  }

  /** Switches the release as Cosmovisor would, or finishes an interrupted switch. The service must be stopped. */
  async switchTo({ planName, move }: CosmovisorFork): Promise<void> {
    const { current } = this.layout;
    const previous = await readPlanRecord(move?.place.oldRoot ?? current);
    const text = (await this.#planText(planName, move?.place.newRoot ?? current)) ?? previous?.text ?? null;
    if (text !== null) await writePlanRecord(move?.place.newRoot ?? current, text);
    if (move !== null && !(await this.hasSwitched(move))) await this.#shareKeys(move);
    if (move !== null) await pointLink({ ...move.found.link, text: move.place.linkText, mtimeMs: Date.now() });
  }

  #shareKeys({ place }: CosmovisorMove): Promise<void> {
    return shareLiveFiles({ from: place.oldRoot, to: place.newRoot, keepFiles: this.#keepFiles }, false);
  }

  /** With a batch, the node's file names the next plan right after the switch. The release's own copy does not change. */
  async #planText(planName: string, releaseDirectory: string): Promise<string | null> {
    const ofNode = await this.#nodePlanText(planName);
    const kept = await readPlanRecord(releaseDirectory);
    return ofNode ?? (kept !== null && isSamePlanName(kept.name, planName) ? kept.text : null);
  }

  async #nodePlanText(planName: string): Promise<string | null> {
    const plan = await readNodePlan(this.layout);
    return plan !== null && isSamePlanName(plan.name, planName) ? plan.text : null;
  }

  /** Null for the moment in which Cosmovisor has removed the link and not made it again. */
  async #currentDirectory(): Promise<string | null> {
    return (await attributesOf(this.layout.current)) && realpath(this.layout.current).catch(() => null);
  }

  async #wasMovedElsewhere({ place }: CosmovisorMove): Promise<boolean> {
    const directory = await this.#currentDirectory();
    return directory !== null && directory !== place.oldRoot && directory !== place.newRoot;
  }

  /** `cosmovisor init` does not make it. */
  async #ensureUpgradesDirectory(): Promise<void> {
    const { upgrades } = this.layout;
    const parent = await attributesOf(dirname(upgrades));
    if (parent === null || (await attributesOf(upgrades)) !== null) return;
    await explainingHostErrors(`create ${upgrades}`, async () => {
      await mkdir(upgrades, { mode: parent.mode });
      await chown(upgrades, parent.uid, parent.gid);
    });
  }
}
