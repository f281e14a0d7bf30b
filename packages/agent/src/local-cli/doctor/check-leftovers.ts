import { basename, dirname, join } from 'node:path';
import { followLinks, tempBeside } from '../../host/atomic-file.ts';
import { namesInFolder } from '../../host/read-if-there.ts';
import { intentFile } from '../../lifecycle/state-file.ts';
import { backupRoot } from '../../runtime/backup/backup-manifest.ts';
import { stopGuardPath } from '../../runtime/systemd/stop-guard.ts';
import { Systemctl } from '../../runtime/systemd/systemctl.ts';
import { listBackups, neededBackups } from '../../upgrade/record/backup-retention.ts';
import { type Check, type ExaminedComponent, type Finding, ok, type Patient, trouble, warning } from './finding.ts';

/** Finds leftovers: orphaned holds, downloads, temporary files, drop-ins and unreadable records. */
export const checkLeftovers: Check = async (patient) => {
  const found = [
    ...patient.components.flatMap((component) => orphanHold(patient, component)),
    ...(await Promise.all(patient.components.map((component) => leftFiles(patient, component)))).flat(),
    ...(await Promise.all(patient.components.map((component) => leftDropIn(patient, component)))).flat(),
    ...(await strangeRecords(patient)),
  ];
  return found.length > 0
    ? found
    : [ok('leftovers', 'no leftover holds, downloads, temporary files or damaged records')];
};

/** The unfinished attempt that may own a hold or temporary files; undefined if there is none. */
function unsettled({ records }: Patient, { config }: ExaminedComponent) {
  const latest = records.find((record) => record.binaryName === config.binary_name && record.outcome !== 'rolled_back');
  return latest?.outcome === 'completed' ? undefined : latest;
}

function orphanHold(patient: Patient, component: ExaminedComponent): Finding[] {
  const { config, status, adapter } = component;
  if (status?.held !== true || intentFile(patient.config.state_dir, config.binary_name).read()?.isFenced) return [];
  const check = `${config.binary_name} hold`;
  const owner = unsettled(patient, component);
  if (owner === undefined) {
    const found = `${adapter.serviceName()} is held down, and no attempt owns the hold: it will not start automatically`;
    return [
      trouble(
        check,
        found,
        `check that its files are intact, then run: hoodcloud-agent start-node ${config.binary_name}`,
      ),
    ];
  }
  const { attemptId, outcome } = owner;
  if (outcome === 'failed_rollback') {
    const todo = 'find the cause with `hoodcloud-agent history`, fix it, then run: hoodcloud-agent rollback';
    return [trouble(check, `${adapter.serviceName()} is held down: attempt ${attemptId} could not be undone`, todo)];
  }
  const todo = 'a running agent resumes it; otherwise run: hoodcloud-agent rollback';
  return [warning(check, `${adapter.serviceName()} is held down by attempt ${attemptId}, which is open`, todo)];
}

async function leftFiles(patient: Patient, component: ExaminedComponent): Promise<Finding[]> {
  const { install_path: installPath, binary_name: name } = component.config;
  if (installPath === null || unsettled(patient, component) !== undefined) return [];
  const target = await followLinks(installPath);
  const ours = [`.download-${name}`, basename(tempBeside(target))];
  const left = (await namesInFolder(dirname(target))).filter((file) => ours.some((own) => file.startsWith(own)));
  return left.map((file) => {
    const path = join(dirname(target), file);
    return warning(
      `${name} files`,
      `${path} is left over from an earlier upgrade`,
      `the next upgrade uses or replaces it; or: rm ${path}`,
    );
  });
}

/** The drop-in is harmless, but while it exists systemd does not force an operator's stop. */
async function leftDropIn(patient: Patient, component: ExaminedComponent): Promise<Finding[]> {
  const { runtime, binary_name: name } = component.config;
  if (runtime.type !== 'systemd' || unsettled(patient, component) !== undefined) return [];
  const path = stopGuardPath(runtime.unit, new Systemctl().forUser(runtime.user).scope);
  if (!(await namesInFolder(dirname(path))).includes(basename(path))) return [];
  const found = `${path} is left over from an earlier upgrade: until the next one, a stop of ${runtime.unit} is never forced`;
  return [warning(`${name} drop-in`, found, `rm ${path}; systemctl daemon-reload`)];
}

async function strangeRecords({ config, unreadableRecords }: Patient): Promise<Finding[]> {
  const folder = join(config.state_dir, 'attempts');
  const override = (await namesInFolder(folder)).filter((name) => /\.(unreadable|left)-\d+$/.test(name));
  return [
    ...unreadableRecords.map((path) =>
      trouble(
        'records',
        `${path} can't be read`,
        'at its next start the agent quarantines it and rolls its attempt back',
      ),
    ),
    ...override.map((name) =>
      warning('records', `${join(folder, name)} was quarantined`, 'keep it for a bug report, or remove it'),
    ),
  ];
}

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
