import { basename } from 'node:path';
import { withoutTag } from '../../runtime/docker/api/image-reference.ts';
import type { ClientSettings } from './client-settings.ts';
import type { Endpoints } from './endpoints.ts';
import type { Installation } from './install-path.ts';

const SUFFIX = String.raw`(?:-(?:rc|alpha|beta)[.-]?\d*)?`;
const PATTERNS = [
  /^v?(\d+(?:\.\d+)*(?:-[\w.-]+?)??)(?:-stable)?(?:[-+][0-9a-f]{7,})?$/m,
  new RegExp(String.raw`(?<![\d.])(\d+(?:\.\d+){2,3}${SUFFIX})`),
  new RegExp(String.raw`(?<![\d.])(\d+\.\d+${SUFFIX})`),
];

/** The version in a client's banner, with a leading `v`. */
export function versionIn(text: string | null): string | null {
  const found = PATTERNS.map((pattern) => pattern.exec(text?.slice(0, 4_096) ?? '')?.[1]).find(Boolean);
  return found === undefined || found.length > 60 ? null : `v${found}`;
}

/** Asks the running node first, since the file on disk may be newer. */
export async function versionOf(
  settings: ClientSettings,
  endpoints: Endpoints,
  installation: Installation | null,
): Promise<string | null> {
  const { host, service, client, invocation, account } = settings;
  const { process, kind, env, changesUser } = invocation;
  const reported = versionIn(await endpoints.ask(client.version.query));
  if (reported !== null) return reported;
  if (service.container !== null) return versionOfImage(service.container.image);
  if (kind === 'java') return versionIn(basename(invocation.program));
  // A script may ignore its arguments and start a second instance, so only the client's own binary is run.
  const path = process?.exe ?? installation?.realPath;
  const isSafe = kind === 'binary' && service.root === '/' && !changesUser && !process?.isReplaced;
  if (!isSafe || path === undefined || client.version.args === undefined) return null;
  if ((await host.file(path))?.kind !== 'elf') return null;
  const libraries = env.LD_LIBRARY_PATH === undefined ? {} : { LD_LIBRARY_PATH: env.LD_LIBRARY_PATH };
  return versionIn(await host.outputOf({ argv: [path, ...client.version.args], env: libraries }, account));
}

export function versionOfImage(image: string): string | null {
  const [name = ''] = image.split('@');
  return name.startsWith('sha256:') ? null : versionIn(name.slice(withoutTag(name).length + 1));
}
