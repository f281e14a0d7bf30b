import { basename } from 'node:path';
import { backupRoot } from '../../runtime/backup/backup-root.ts';
import { listBackups, neededBackups } from '../../upgrade/record/backup-retention.ts';
import { type Check, type ExaminedComponent, type Finding, ok, type Patient, trouble, warning } from './finding.ts';

/** Checks the checksums of every backup, and that the backups needed for a rollback exist. */
export const checkBackups: Check = async (patient) =>
  (await Promise.all(patient.components.map((component) => backupsOf(patient, component)))).flat();

async function backupsOf({ records }: Patient, { config, adapter }: ExaminedComponent): Promise<Finding[]> {
  const check = `${config.binary_name} backups`;
  const own = records.filter(({ binaryName }) => binaryName === config.binary_name);
  const needed = new Set(neededBackups(own));
  const dirs = await listBackups(backupRoot(config.backup_dir ?? config.data_dir));
  const whole = new Set<string>();
  for (const dir of dirs) if (await adapter.isBackedUp(dir)) whole.add(basename(dir));
  const findings = dirs
    .map((dir) => basename(dir))
    .filter((name) => !whole.has(name) && !needed.has(name))
    .map((name) =>
      warning(
        check,
        `the backup of attempt ${name} is incomplete`,
        'no action needed: it is unused and will be pruned',
      ),
    );
  for (const name of needed) {
    const begun = own
      .find(({ attemptId }) => attemptId === name)
      ?.progress.steps.some((step) => step.name === 'stop_node');
    if (whole.has(name) || begun !== true) continue; // an attempt that never stopped the node needs no backup
    const todo = "it can't be restored: to roll back, upgrade to the version that you want";
    findings.push(trouble(check, `the backup of attempt ${name}, needed for a rollback, is missing or damaged`, todo));
  }
  return findings.length > 0 ? findings : [ok(check, `${whole.size} kept, all intact`)];
}
