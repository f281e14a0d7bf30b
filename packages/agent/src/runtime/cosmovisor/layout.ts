import { lstat, rm } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { attributesOf, removeDurably, replaceFile } from '../../host/atomic-file.ts';
import { linkTextOf, readTextIfThere } from '../../host/read-if-there.ts';
import { parseJson } from '../../host/record-file.ts';
import { isSamePlanName, PLAN_FILE, parsePlan } from '../service/plan-file.ts';

const BEHIND_CURRENT = /^(.*)\/cosmovisor\/current\/(bin\/[^/]+)$/;
const BATCH_FILE = `${PLAN_FILE}.batch`;
const MAX_LINKS = 8;
/** The bytes that Go's `url.PathEscape` leaves as they are. */
const UNESCAPED = /[A-Za-z0-9\-_.~$&+=:@]/;

/** Absolute paths of a node that is laid out for Cosmovisor. */
export interface CosmovisorLayout {
  /** `DAEMON_HOME` */
  readonly home: string;
  /** The link to the release that runs. */
  readonly current: string;
  readonly upgrades: string;
  /** From a release's directory to its binary: `bin/DAEMON_NAME`. */
  readonly inside: string;
}

/** Recognises an install path that is, or is a link to, `HOME/cosmovisor/current/bin/NAME`. */
export async function findLayout(installPath: string): Promise<CosmovisorLayout | null> {
  let path: string | null = resolve(installPath);
  for (let links = 0; path !== null && links < MAX_LINKS; links++) {
    const [, home, inside] = BEHIND_CURRENT.exec(path) ?? [];
    if (home !== undefined && inside !== undefined) {
      const root = `${home}/cosmovisor`;
      return { home: home || '/', current: join(root, 'current'), upgrades: join(root, 'upgrades'), inside };
    }
    path = await linkTarget(path);
  }
  return null;
}

/** The name of a plan's directory in `upgrades`; null for a name that would lead out of it. */
export function planDirectoryName(planName: string, keepsCase: boolean): string | null {
  const bytes = [...Buffer.from(keepsCase ? planName : planName.toLowerCase())];
  const name = bytes.map(escapeByte).join('');
  return ['', '.', '..'].includes(name) || name.length > 255 ? null : name;
}

/** Where a link points, as an absolute path; null when the path is no link. */
export async function linkTarget(path: string): Promise<string | null> {
  const text = await linkTextOf(path);
  return text && resolve(dirname(path), text);
}

function escapeByte(byte: number): string {
  const character = String.fromCharCode(byte);
  return UNESCAPED.test(character) ? character : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`;
}

/**
 * The `upgrade-info.json` of a directory. In a release's directory it is Cosmovisor's only record of which plan runs:
 * when it differs from the one in `data`, Cosmovisor kills the node and upgrades it.
 */
export interface PlanRecord {
  readonly name: string;
  readonly text: string;
}

/** Null when the directory has none. */
export async function readPlanRecord(directory: string): Promise<PlanRecord | null> {
  const text = await readTextIfThere(join(directory, PLAN_FILE));
  const plan = text === null ? null : parsePlan(text);
  return plan === null || text === null ? null : { name: plan.name, text };
}

/** The plan that the node, or `cosmovisor add-upgrade`, wrote last. */
export function readNodePlan({ home }: CosmovisorLayout): Promise<PlanRecord | null> {
  return readPlanRecord(join(home, 'data'));
}

/** The names of the plans that `cosmovisor add-batch-upgrade` has queued, after the pending one. Empty without a batch. */
export async function queuedPlans(layout: CosmovisorLayout): Promise<string[]> {
  const batch = parseBatch((await readTextIfThere(join(layout.home, 'data', BATCH_FILE))) ?? '[]');
  if (batch.length === 0) return [];
  const [plan, applied] = await Promise.all([readNodePlan(layout), readPlanRecord(layout.current)]);
  return plan === null || isSamePlanName(plan.name, applied?.name ?? '') ? batch : [...new Set([plan.name, ...batch])];
}

/**
 * Puts the pending plan back at the head of the batch, from which Cosmovisor takes one plan after each start. Call it
 * while Cosmovisor is stopped. Idempotent.
 */
export async function requeuePendingPlan(layout: CosmovisorLayout): Promise<void> {
  const data = join(layout.home, 'data');
  const [[first], plan, text] = await Promise.all([
    queuedPlans(layout),
    readNodePlan(layout),
    readTextIfThere(join(data, BATCH_FILE)),
  ]);
  if (plan === null || text === null || first !== plan.name || parseBatch(text).includes(plan.name)) return;
  await writeForNode(
    data,
    BATCH_FILE,
    text.replace('[', () => `[${plan.text},`),
  );
}

function parseBatch(text: string): string[] {
  const plans = parseJson(text); // Cosmovisor ignores a damaged file too
  return Array.isArray(plans) ? plans.flatMap((plan) => parsePlan(JSON.stringify(plan))?.name ?? []) : [];
}

/** Writes the record with the directory's owner, so that Cosmovisor can replace it; null removes it. */
export function writePlanRecord(directory: string, text: string | null): Promise<void> {
  return writeForNode(directory, PLAN_FILE, text);
}

async function writeForNode(directory: string, name: string, text: string | null): Promise<void> {
  const owner = await attributesOf(directory);
  if (owner === null) return;
  const path = join(directory, name);
  if (text === null) return removeDurably(path);
  // The node's user owns the directory: a link there must not lead the agent to another file.
  if ((await lstat(path).catch(() => null))?.isSymbolicLink()) await rm(path);
  await replaceFile(path, text, { mode: 0o644, uid: owner.uid, gid: owner.gid });
}

/** Whether a directory's name is the one that a plan has, in either case, or the plan's name itself. */
export function isNamedAfterPlan(directoryName: string, planName: string): boolean {
  return [planName, planDirectoryName(planName, false) ?? ''].some((name) => isSamePlanName(name, directoryName));
}

/**
 * The record that `to` needs when the agent points `current` from `from` to it. The node's own plan file is copied only
 * into that plan's directory or out of it: it may have been written ahead, and Cosmovisor would then skip the fork.
 */
export async function planRecordToCarry(layout: CosmovisorLayout, from: string, to: string): Promise<string | null> {
  const plan = await readNodePlan(layout);
  const isApplied = plan !== null && [from, to].some((path) => isNamedAfterPlan(basename(path), plan.name));
  return (isApplied ? plan : await readPlanRecord(from))?.text ?? null;
}
