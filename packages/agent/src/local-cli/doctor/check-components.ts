import { access, constants, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { describeError } from '../../errors/agent-error.ts';
import { followLinks } from '../../host/atomic-file.ts';
import { requireFreeSpace } from '../../host/free-space.ts';
import { type Check, type ExaminedComponent, type Finding, ok, trouble } from './finding.ts';

/** The files that an upgrade creates: download, backup, configs and their temporary copies. */
const FILES_OF_AN_UPGRADE = 64;

/** Checks that each component's runtime responds, its directories are writable, and there is space to upgrade. */
export const checkComponents: Check = async ({ components }) => (await Promise.all(components.map(examine))).flat();

async function examine(component: ExaminedComponent): Promise<Finding[]> {
  return [runtime(component), ...(await folders(component)), ...(await room(component))];
}

function runtime({ config, adapter, status, statusError }: ExaminedComponent): Finding {
  const check = `${config.binary_name} runtime`;
  const service = `${adapter.runtimeType} ${adapter.serviceName()}`;
  if (status === null) {
    const todo = 'check that the runtime is running on this host and that the configuration names the right service';
    return trouble(check, `the status of ${service} can't be read: ${statusError}`, todo);
  }
  if (status.installedChecksum === null) {
    const todo = 'install the binary or create the container, or correct the configuration';
    return trouble(check, `nothing is installed for ${service}`, todo);
  }
  const { runningChecksum, installedChecksum, state } = status;
  if (runningChecksum !== null && runningChecksum !== installedChecksum) {
    const todo = `restart ${adapter.serviceName()} when convenient, or check that its start command uses install_path`;
    return trouble(check, `${service} runs ${runningChecksum} while ${installedChecksum} is installed`, todo);
  }
  return ok(check, `${service} is ${state}`);
}

async function folders({ config }: ExaminedComponent): Promise<Finding[]> {
  const check = `${config.binary_name} folders`;
  const wanted = [config.data_dir, ...config.config_roots];
  if (config.install_path !== null) wanted.push(dirname(await followLinks(config.install_path)));
  const failedCriteria = await Promise.all(wanted.map((folder) => unwritable(check, folder)));
  const found = failedCriteria.filter((finding) => finding !== null);
  return found.length > 0 ? found : [ok(check, `writable: ${wanted.join(', ')}`)];
}

async function unwritable(check: string, folder: string): Promise<Finding | null> {
  try {
    if (!(await stat(folder)).isDirectory())
      return trouble(check, `${folder} is not a directory`, 'correct the configuration');
    await access(folder, constants.W_OK);
    return null;
  } catch (error) {
    const todo = 'create it, mount it writable, or correct the configuration';
    return trouble(check, `${folder} can't be written: ${describeError(error).message}`, todo);
  }
}

/** Assumes a release of the current size: twice that next to the binary for the download, plus a backup. */
async function room({ config }: ExaminedComponent): Promise<Finding[]> {
  const check = `${config.binary_name} space`;
  try {
    const target = config.install_path === null ? null : await followLinks(config.install_path);
    const size = target === null ? 0 : (await stat(target)).size;
    if (target !== null) await requireFreeSpace(dirname(target), 2 * size, FILES_OF_AN_UPGRADE);
    await requireFreeSpace(config.backup_dir ?? config.data_dir, size, FILES_OF_AN_UPGRADE);
    return [ok(check, 'there is enough space for another upgrade of this size')];
  } catch (error) {
    return [trouble(check, describeError(error).message, 'free some space before the next upgrade')];
  }
}
