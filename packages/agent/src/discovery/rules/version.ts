import { basename } from 'node:path';
import { withoutTag } from '../../runtime/artifacts/image-reference.ts';
import { readablePath } from '../facts/host-facts.ts';
import type { ClientSettings } from './client-settings.ts';
import type { Endpoints } from './endpoints.ts';
import type { Installation } from './install-path.ts';

const SUFFIX = String.raw`((?:-|\.?(?=rc\d|knots))\w[\w.-]*)?`;
const PATTERNS = [
  new RegExp(String.raw`^v?(\d+(?:\.\d+)*)${SUFFIX}(?:\+\w+)?$`, 'm'),
  new RegExp(String.raw`(?<![\d.])(\d+(?:\.\d+){2,3})${SUFFIX}`),
  new RegExp(String.raw`(?<![\d.])(\d+\.\d+)${SUFFIX}`),
];
/** From a commit, a date or a platform on, a suffix describes the build and no longer the release. */
const BUILD =
  /(-(stable|release|unknown|[0-9a-f]{6,}|\d{4}-\d\d-\d\d|linux|amd64|arm64|x86_64|aarch64)\b.*|\.jar|[.-]+)$/i;

/** The version in a client's banner, with a leading `v` and any suffix that marks another release, such as `-rc1`. */
export function versionIn(text: string | null): string | null {
  const [, number, suffix = ''] =
    PATTERNS.map((pattern) => pattern.exec(text?.slice(0, 4_096) ?? '')).find(Boolean) ?? [];
  const version = `v${number}${suffix.replace(BUILD, '')}`;
  return number === undefined || version.length > 60 ? null : version;
}

/** Asks the running node first, since the file on disk may be newer. */
export async function versionOf(
  settings: ClientSettings,
  endpoints: Endpoints,
  installation: Installation | null,
): Promise<string | null> {
  const { host, service, client, invocation, account } = settings;
  const { process, kind } = invocation;
  const { go_module } = client.version;
  const path = process?.exe ?? installation?.realPath;
  const readable = go_module && path !== undefined && !process?.isReplaced ? readablePath(service, path) : null;
  const built = go_module && readable && (await host.goModuleVersion(readable, go_module, account));
  if (built) return built;
  const reported = versionIn(await endpoints.ask(client.version.query));
  if (reported !== null) return reported;
  if (service.container !== null) return versionOfImage(service.container.image);
  if (kind === 'java') return versionIn(basename(invocation.program));
  return versionIn(await versionOutput(settings, path));
}

/** A script may ignore its arguments and start a second instance, so only the client's own binary is run. */
export async function versionOutput(
  { host, service, client, invocation, account }: ClientSettings,
  path: string | undefined,
): Promise<string | null> {
  const { process, kind, env, changesUser } = invocation;
  const isSafe = kind === 'binary' && service.root === '/' && !changesUser && !process?.isReplaced;
  if (!isSafe || path === undefined || client.version.args === undefined) return null;
  if ((await host.file(path))?.kind !== 'elf') return null;
  const libraries = env.LD_LIBRARY_PATH === undefined ? {} : { LD_LIBRARY_PATH: env.LD_LIBRARY_PATH };
  return host.outputOf({ argv: [path, ...client.version.args], env: libraries }, account);
}

export function versionOfImage(image: string): string | null {
  const [name = ''] = image.split('@');
  return name.startsWith('sha256:') ? null : versionIn(name.slice(withoutTag(name).length + 1));
}
