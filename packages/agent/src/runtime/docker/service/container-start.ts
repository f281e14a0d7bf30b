import { join } from 'node:path';
import { isWithin } from '../../../host/resolve-links.ts';
import { commandDefinition, type StartDefinition } from '../../contract/start-definition.ts';
import { wordsOf } from '../api/command-line.ts';
import type { DockerApi } from '../api/docker-api.ts';

/** An upgrade copies the container, so an edited Compose file has no effect on it. Null if there is no container. */
export async function containerDefinition(engine: DockerApi, name: string): Promise<StartDefinition | null> {
  const container = await engine.container(name);
  if (container === null) return null;
  const mounts = container.Mounts.toSorted((a, b) => b.Destination.length - a.Destination.length);
  const hostPath = (path: string): string | null => {
    const mount = mounts.find(({ Destination }) => isWithin(Destination, path));
    return mount ? join(mount.Source, path.slice(mount.Destination.length)) : null;
  };
  return { ...commandDefinition(wordsOf(container.Config.Cmd)), hostPath };
}
