import { join } from 'node:path';
import { namesInFolder, readTextIfThere } from '../../host/read-if-there.ts';

const UNIT_DIR = '/etc/systemd/system';
/** Client commands that create or remove a container, or pull its image. */
const MAKES = /\b(?:docker|podman|nerdctl)\b.*\b(?:run|create|pull|rm|compose|up)\b/;

/**
 * Finds units that recreate the container at their next start, usually with `ExecStartPre=docker pull` and `docker run
 * --name`. That would replace the version that an upgrade installed.
 */
export async function unitsThatDrive(container: string, folder = UNIT_DIR): Promise<string[]> {
  const names = (await namesInFolder(folder)).filter((name) => name.endsWith('.service'));
  const texts = await Promise.all(names.map((name) => readTextIfThere(join(folder, name))));
  return names.filter((_, index) => drives(texts[index] ?? '', container));
}

/** Whether a unit file's commands create or remove the container, or pull its image. */
export function drives(unitFile: string, container: string): boolean {
  const commands = unitFile
    .replaceAll(/\\\r?\n/g, ' ')
    .split('\n')
    .filter((line) => /^\s*Exec\w*\s*=/.test(line));
  const makes = commands.some((command) => MAKES.test(command));
  return makes && commands.some((command) => command.split(/[\s='"]+/).includes(container));
}
