import { join } from 'node:path';
import { describeError } from '../../errors/agent-error.ts';
import { namesInFolder, readTextIfThere } from '../../host/read-if-there.ts';
import { DockerApi } from '../../runtime/docker/api/docker-api.ts';
import { ComposeProject } from '../../runtime/docker/sources/compose/compose-project.ts';
import { type Check, type ExaminedComponent, type Finding, ok, warning } from './finding.ts';

const UNIT_DIR = '/etc/systemd/system';
/** Client commands that create or remove a container, or pull its image. */
const MAKES = /\b(?:docker|podman|nerdctl)\b.*\b(?:run|create|pull|rm|compose|up)\b/;

const ADVICE = 'hold the package (apt-mark hold), correct the unit, or allow for it in the next upgrade';

/**
 * Finds anything that could interfere with an upgrade or reinstall another version: the runtime's own warnings (a
 * package that owns the binary, a unit that downloads before each start), a Compose project, or a unit that creates the
 * container.
 */
export const checkRivals: Check = async ({ components }) => (await Promise.all(components.map(rivalsOf))).flat();

async function rivalsOf(component: ExaminedComponent): Promise<Finding[]> {
  const { config, adapter, status } = component;
  if (status === null) return []; // an unreachable runtime is reported by another check
  const check = `${config.binary_name} rivals`;
  const known = (await adapter.warnings()).map((sentence) => warning(check, sentence, ADVICE));
  const others = await Promise.all([compose(component, check), units(component, check)]);
  const found = [...known, ...others.flat()];
  return found.length > 0 ? found : [ok(check, 'found nothing that would reinstall another version')];
}

async function compose({ config, adapter }: ExaminedComponent, check: string): Promise<Finding[]> {
  if (config.runtime.type !== 'docker') return [];
  const container = await new DockerApi(config.runtime.socket).container(config.runtime.container);
  const name = container?.Config.Labels?.['com.docker.compose.project'];
  if (container === null || name === undefined) return [];
  const { compose: mode = 'edit' } = config.runtime;
  const project =
    mode === 'ignore'
      ? 'agent.yaml has "compose: ignore"'
      : await ComposeProject.of(container, mode).catch((error: unknown) => describeError(error).message);
  if (typeof project !== 'string') return [];
  const found = `${adapter.serviceName()} belongs to the Compose project ${name}, whose files an upgrade cannot update: ${project}`;
  return [warning(check, found, 'after each upgrade, update the image there, or the next "up" reverts it')];
}

async function units({ config }: ExaminedComponent, check: string): Promise<Finding[]> {
  if (config.runtime.type !== 'docker') return [];
  const { container } = config.runtime;
  return (await unitsThatDrive(container)).map((unit) =>
    warning(
      check,
      `${unit} creates the container ${container} itself: its next start replaces the upgraded version`,
      `make ${unit} only start the container (docker start -a ${container}), or update its image after each upgrade`,
    ),
  );
}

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
