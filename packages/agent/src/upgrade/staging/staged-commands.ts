import { statSync } from 'node:fs';
import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { JsonValue } from '@bufbuild/protobuf';
import { removeDurably, syncFolder } from '../../host/atomic-file.ts';
import { readJsonIfIntact, writeJson } from '../../host/record-file.ts';
import type { CosmovisorFork } from '../../runtime/release/cosmovisor.ts';

const SUFFIX = '.json';

/** A staged UPGRADE. Each component has at most one, and the newest wins. */
export interface StagedCommand {
  readonly format: 1;
  /** The id of the future UPGRADE's attempt. */
  readonly attemptId: string;
  readonly binaryName: string;
  /** The UPGRADE's payload as protobuf JSON, with the activation. */
  readonly payload: JsonValue;
  /** `sha256:<hex>` of what was acquired: an archive's member is found again by it. */
  readonly installedChecksum: string;
  /** The start of what the binary printed in its trial run. Under Cosmovisor, a renewal does not run it again. */
  readonly trialOutput?: string;
  /** An earlier attempt has swapped the node for the same fork. */
  readonly swappedBefore?: boolean;
  /** Of an upgrade for a plan on a node under Cosmovisor. */
  readonly cosmovisor?: CosmovisorFork;
  /** Set while the release has made room for another: the paths that it was moved away from. */
  readonly aside?: readonly string[];
  /** Set for a prefetch, which no UNSTAGE follows: when it is discarded, on the clock of `stagedAtMs`. */
  readonly expiresAtMs?: number;
  /** Milliseconds since the epoch, the host's clock. */
  readonly stagedAtMs: number;
}

/** This host's staged upgrades, one file each in `{state_dir}/staged`, replaced atomically and fsynced. */
export class StagedCommands {
  readonly #folder: string;

  private constructor(folder: string) {
    this.#folder = folder;
  }

  static async open(stateDir: string): Promise<StagedCommands> {
    const folder = join(stateDir, 'staged');
    await mkdir(folder, { recursive: true, mode: 0o700 });
    await syncFolder(stateDir);
    return new StagedCommands(folder);
  }

  /** For reading only, so it creates nothing. */
  static look(stateDir: string): Pick<StagedCommands, 'of'> {
    return new StagedCommands(join(stateDir, 'staged'));
  }

  /** Null if nothing is staged for the component, or if its file is invalid and it must be staged again. */
  async of(binaryName: string): Promise<StagedCommand | null> {
    const path = this.#pathOf(binaryName);
    // It is polled and seldom there, and a failed read costs far more than this check.
    if (statSync(path, { throwIfNoEntry: false }) === undefined) return null;
    return readStagedCommand(path);
  }

  async list(): Promise<StagedCommand[]> {
    const names = (await readdir(this.#folder)).filter((name) => name.endsWith(SUFFIX));
    const orders = await Promise.all(names.map((name) => readStagedCommand(join(this.#folder, name))));
    return orders.filter((order) => order !== null);
  }

  /** On the disk when it resolves. */
  async keep(order: StagedCommand): Promise<void> {
    await writeJson(this.#pathOf(order.binaryName), order);
  }

  async forget(binaryName: string): Promise<void> {
    await removeDurably(this.#pathOf(binaryName));
  }

  #pathOf(binaryName: string): string {
    return join(this.#folder, `${encodeURIComponent(binaryName)}${SUFFIX}`);
  }
}

/** A corrupted file is ignored, and its upgrade is staged again. */
async function readStagedCommand(path: string): Promise<StagedCommand | null> {
  const order = await readJsonIfIntact<StagedCommand>(path);
  return order?.format === 1 ? order : null;
}
