import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { type FileChange, type Journal, JournalFile } from '../../../config-edits/change-journal.ts';
import { type ConfigPreview, previewOf } from '../../../config-edits/config-preview.ts';
import type { DefinedArtifact, ServiceDefinition } from '../../contract/service-definition.ts';
import { wordsOf } from '../api/command-line.ts';
import type { ContainerView, ManagedContainer } from '../api/docker-api.ts';
import { keptIn } from '../backup/container-backup.ts';
import { containerArgs } from '../clone/container-args.ts';
import type { SourceSettings } from '../sources/container-sources.ts';
import {
  inTurn,
  revertChanges,
  reverting,
  type SourcePlan,
  unwritable,
  writeChanges,
} from '../sources/source-files.ts';
import { planSources } from '../sources/source-plan.ts';
import type { ContainerInstaller } from './container-installer.ts';

interface DefinitionJournal extends Journal {
  /** The container's arguments before the attempt, if it changed them. */
  readonly argsBefore: readonly string[] | null;
}

const JOURNAL = new JournalFile<DefinitionJournal>('definition-changes.json');

export interface DefinitionParts extends ManagedContainer {
  readonly settings: SourceSettings;
  readonly installer: ContainerInstaller;
}

interface Plan extends SourcePlan {
  /** Null: they stay. */
  readonly args: readonly string[] | null;
}

/** Keeps a container's arguments and the files that it is created from in step with upgrades and rollbacks. */
export class ContainerDefinition implements ServiceDefinition {
  readonly #parts: DefinitionParts;

  constructor(parts: DefinitionParts) {
    this.#parts = parts;
  }

  async preview(artifact: DefinedArtifact): Promise<ConfigPreview[]> {
    const { engine, name } = this.#parts;
    const container = await engine.container(name);
    if (container === null) return [];
    const { args, changes, notes } = await this.#plan(container, artifact, null);
    const path = `container ${name}`;
    return [
      ...(args === null
        ? []
        : [previewOf({ path, before: argsText(wordsOf(container.Config.Cmd)), after: argsText(args) })]),
      ...changes.map(previewOf),
      ...notes.map((note) => ({ path, changed: false, diff: [], note })),
    ];
  }

  async isWritten(artifact: DefinedArtifact, backupDir: string): Promise<boolean> {
    const { backup } = await keptIn(backupDir);
    const { args, changes } = await this.#plan(backup.container, artifact, backupDir);
    return args === null && changes.length === 0;
  }

  /** The operator's files that `write` would change. */
  async filesToChange(artifact: DefinedArtifact, backupDir: string): Promise<string[]> {
    const { backup } = await keptIn(backupDir);
    return (await this.#plan(backup.container, artifact, backupDir)).changes.map(({ path }) => path);
  }

  async write(artifact: DefinedArtifact, backupDir: string, signal: AbortSignal): Promise<void> {
    const kept = await keptIn(backupDir);
    const { container, imageChecksum } = kept.backup;
    const args = await inTurn(() => this.#writeFiles(container, artifact, backupDir));
    // With a new image, its installation has set the arguments.
    if (args === null || imageChecksum !== artifact.checksum) return;
    await this.#parts.installer.install(kept, await this.#referenceOf(container), args, signal);
  }

  async restore(artifact: DefinedArtifact, backupDir: string, signal: AbortSignal): Promise<readonly string[]> {
    const journal = await JOURNAL.read(backupDir);
    if (journal === null) return [];
    const notes = await inTurn(() => revertChanges(journal.changes));
    const kept = await keptIn(backupDir);
    if (journal.argsBefore !== null && kept.backup.imageChecksum === artifact.checksum) {
      await this.#parts.installer.restore(kept, signal);
    }
    await JOURNAL.remove(backupDir);
    return notes;
  }

  /**
   * The arguments that an attempt gives the container; null if they stay.
   * @param backupDir the attempt's own, once it has one
   */
  async argsFor(
    container: ContainerView,
    artifact: DefinedArtifact,
    backupDir: string | null,
  ): Promise<readonly string[] | null> {
    const change = artifact.definition?.args;
    const undone = await this.#undone(artifact, backupDir);
    const args = change
      ? containerArgs(container, change)
      : undone.findLast(({ argsBefore }) => argsBefore)?.argsBefore;
    return args && !isDeepStrictEqual(args, wordsOf(container.Config.Cmd)) ? args : null;
  }

  /** @returns the container's new arguments */
  async #writeFiles(container: ContainerView, artifact: DefinedArtifact, backupDir: string): Promise<Plan['args']> {
    const { args, changes } = await this.#plan(container, artifact, backupDir);
    if (args === null && changes.length === 0) return null;
    // After a crash, the journal already has the earlier content of the files that were written.
    const earlier = (await JOURNAL.read(backupDir))?.changes ?? [];
    await JOURNAL.write(backupDir, {
      service: this.#parts.name,
      writtenAtMs: Date.now(),
      changes: [...earlier, ...changes.filter(({ path }) => !earlier.some((one) => one.path === path))],
      argsBefore: args && wordsOf(container.Config.Cmd),
    });
    await writeChanges(changes);
    return args;
  }

  async #plan(container: ContainerView, artifact: DefinedArtifact, backupDir: string | null): Promise<Plan> {
    const args = await this.argsFor(container, artifact, backupDir);
    const undone: FileChange[] = (await this.#undone(artifact, backupDir)).flatMap(({ changes }) => changes);
    const plan = undone.length > 0 ? await reverting(undone) : await planSources(this.#parts, container, artifact);
    const problem = await unwritable(plan.changes);
    if (problem === null) return { ...plan, args };
    return {
      args,
      changes: [],
      notes: [`${problem}. Update it yourself, or the next "up" or build reverts ${this.#parts.name}`],
    };
  }

  async #undone({ definition }: DefinedArtifact, ownDir: string | null): Promise<DefinitionJournal[]> {
    const { backupRoot } = this.#parts;
    const attemptId = definition?.undoesAttemptId;
    return attemptId && backupRoot !== null ? JOURNAL.since(join(backupRoot, attemptId), ownDir) : [];
  }

  /** The operator's name for the container's image, unless that tag has moved. */
  async #referenceOf(container: ContainerView): Promise<string> {
    const name = String(container.Config.Image ?? '');
    return (await this.#parts.engine.image(name))?.Id === container.Image ? name : container.Image;
  }
}

/** One flag and its value on each line, so that a secret value is recognized by its flag. */
function argsText(args: readonly string[]): Buffer {
  const isValue = (index: number) => /^-[^=]+$/.test(args[index - 1] ?? '') && !args[index]?.startsWith('-');
  return Buffer.from(
    `${args
      .map((word, index) => (isValue(index) ? ' ' : '\n') + word)
      .join('')
      .trimStart()}\n`,
  );
}
