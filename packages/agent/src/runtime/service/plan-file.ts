import { stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { readTextFile } from '@hoodcloud/contracts/common/read-input-file';
import { errnoOf } from '../../errors/agent-error.ts';
import { namesInFolder, statIfThere } from '../../host/read-if-there.ts';

export const PLAN_FILE = 'upgrade-info.json';
/** Where it may be, relative to a component's data directory, which is the node's home or its `data`. */
export const PLAN_DIRECTORIES = ['data', '.'] as const;

/** `upgrade-info.json` of a Cosmos node. The node writes it when it stops for a plan; tools may write it ahead. */
export interface PlanFile {
  readonly path: string;
  readonly name: string;
  readonly height: number;
  /** Modification time, in milliseconds since the epoch. */
  readonly writtenAtMs: number;
}

/** Name and height in the text of a plan file; null when it is no plan, or only half written. */
export function parsePlan(text: string): Pick<PlanFile, 'name' | 'height'> | null {
  try {
    const { name, height } = (JSON.parse(text) ?? {}) as { name?: unknown; height?: unknown };
    if (typeof name !== 'string' || name === '') return null;
    const number = typeof height === 'string' || typeof height === 'number' ? Number(height) : 0;
    return { name, height: Number.isSafeInteger(number) && number > 0 ? number : 0 };
  } catch (error) {
    if (error instanceof SyntaxError) return null;
    throw error;
  }
}

/** Cosmovisor ignores case too, and its lower-case directory is often what a manifest names. */
export function isSamePlanName(one: string, other: string): boolean {
  return one.toLowerCase() === other.toLowerCase();
}

/** The plan file of a node; null when it has none. */
export async function readPlanFile(dataDir: string): Promise<PlanFile | null> {
  for (const directory of PLAN_DIRECTORIES) {
    const plan = await readPlanAt(join(dataDir, directory, PLAN_FILE));
    if (plan !== null) return plan;
  }
  return null;
}

/** Null when the file is missing or holds no plan. */
export async function readPlanAt(path: string): Promise<PlanFile | null> {
  try {
    const { mtimeMs } = await stat(path);
    const plan = parsePlan(await readTextFile(path));
    return plan && { path, ...plan, writtenAtMs: mtimeMs };
  } catch (error) {
    if (errnoOf(error) === 'ENOENT' || errnoOf(error) === 'ENOTDIR') return null;
    throw error;
  }
}

/**
 * When the node last wrote anything else beside its plan file; null when there is nothing else. Only the top level and
 * the consensus log are checked, because a database directory can hold a million files.
 */
export async function lastWriteBeside({ path }: PlanFile): Promise<number | null> {
  const directory = dirname(path);
  const names = (await namesInFolder(directory)).filter((name) => !name.startsWith('.') && !name.startsWith(PLAN_FILE));
  const times = await Promise.all(
    [...names, 'cs.wal/wal'].map(async (name) => (await statIfThere(join(directory, name)))?.mtimeMs ?? null),
  );
  const known = times.filter((time) => time !== null);
  return known.length === 0 ? null : Math.max(...known);
}
