import { dirname } from 'node:path';
import { type FileChange, isSameContent, revertedContent } from '../../../config-edits/change-journal.ts';
import { describeError } from '../../../errors/agent-error.ts';
import { attributesOf, followLinks, removeDurably, replaceFile } from '../../../host/atomic-file.ts';
import { HostError } from '../../../host/host-error.ts';
import { readBytesIfThere } from '../../../host/read-if-there.ts';
import { requireReplaceable } from '../../../host/replaceable.ts';
import { oneAtATime } from '../../../host/timers.ts';

/** What an attempt changes in the operator's Compose files and Dockerfile, and what it cannot. */
export interface SourcePlan {
  readonly changes: readonly FileChange[];
  readonly notes: readonly string[];
}

/**
 * The changes that revert earlier ones. A file is left alone if that would lose the operator's later edits: the node
 * runs without it.
 * @param changes newest first
 */
export async function reverting(changes: readonly FileChange[]): Promise<SourcePlan> {
  const plan = { changes: [] as FileChange[], notes: [] as string[] };
  for (const path of new Set(changes.map((change) => change.path))) {
    const ofFile = changes.filter((change) => change.path === path);
    const before = await readBytesIfThere(path);
    let after: Buffer | null | undefined = before;
    for (const change of ofFile) if (after !== undefined) after = await revertedContent(change, after);
    const format = ofFile[0]?.edited?.format;
    const keys = ofFile.flatMap(({ edited }) => edited?.keys ?? []);
    if (after === undefined)
      plan.notes.push(`${path} has changed too much since the upgrade to be restored: revert it yourself`);
    else if (!isSameContent(before, after))
      plan.changes.push({ path, before, after, ...(format && { edited: { format, keys } }) });
  }
  return plan;
}

/** Why one of the files cannot be replaced, as in a read-only project; null if all can. */
export async function unwritable(changes: readonly FileChange[]): Promise<string | null> {
  try {
    for (const { path } of changes) await requireReplaceable(await followLinks(path));
    return null;
  } catch (error) {
    if (error instanceof HostError) return error.message;
    throw error;
  }
}

/** Runs a read and write of the files alone, because the nodes of one host may be services of one project. */
export const inTurn = oneAtATime();

/** Reverts changes. @returns what could not be reverted, which must not keep the node down */
export async function revertChanges(changes: readonly FileChange[]): Promise<readonly string[]> {
  try {
    const plan = await reverting(changes);
    await writeChanges(plan.changes);
    return plan.notes;
  } catch (error) {
    const paths = changes.map(({ path }) => path).join(' and ');
    return [`revert ${paths} yourself before the next "up": ${describeError(error).message}`];
  }
}

/** Each file is replaced atomically. A new one belongs to the owner of its directory, who runs Compose. */
export async function writeChanges(changes: readonly FileChange[]): Promise<void> {
  for (const { path, before, after } of changes) {
    const directory = before === null ? await attributesOf(dirname(path)) : null;
    if (after === null) await removeDurably(path);
    else
      await replaceFile(
        path,
        after,
        directory ? { mode: 0o644, uid: directory.uid, gid: directory.gid } : 'all_of_replaced',
      );
  }
}
