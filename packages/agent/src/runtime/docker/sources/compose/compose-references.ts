import { dirname, resolve } from 'node:path';
import { ConfigDocument } from '../../../../config-edits/formats/config-document.ts';
import { MAX_EDITED_BYTES } from '../../../../config-edits/formats/config-limits.ts';
import { type ConfigValue, isMap, valueAt } from '../../../../config-edits/formats/config-syntax.ts';
import { readBytesIfThere } from '../../../../host/read-if-there.ts';
import { RuntimeError } from '../../../contract/runtime-adapter.ts';
import { expand, type Variables } from './interpolation.ts';

const MAX_REFERENCED_FILES = 1000;

export interface ComposeFile {
  readonly path: string;
  readonly document: ConfigDocument;
}

/** What the paths in a Compose file depend on. */
export interface PathContext {
  readonly directory: string;
  readonly variables: Variables;
}

/** Whether the file has `include` or `extends`, through which a variable reaches services that do not name it here. */
export function hasReferences(file: ComposeFile): boolean {
  return file.document.get(['include']) !== undefined || extendingServices(file).length > 0;
}

/** The services of `file` that copy their settings from `service` as `base` defines it. */
export function servicesExtending(
  file: ComposeFile,
  base: ComposeFile,
  service: string,
  context: PathContext,
): string[] {
  return extendingServices(file).flatMap(([name, from]) => {
    if ((valueAt(from, ['service']) ?? from) !== service) return [];
    const named = pathsOf(file, valueAt(from, ['file']), context);
    // Compose 1 looks for the service in the first file.
    const isOwn = file === base || file.document.get(['services', service]) === undefined;
    return (named.length === 0 ? isOwn : named.includes(base.path)) ? [name] : [];
  });
}

/**
 * The other files on this host that `include` and `extends` lead to.
 * @throws AgentError `compose_refused` | `config_edit_refused`
 */
export async function referencedFiles(files: readonly ComposeFile[], context: PathContext): Promise<ComposeFile[]> {
  const all = [...files];
  const seen = new Set(files.map(({ path }) => path));
  let bytes = 0;
  for (const file of all) {
    for (const path of referencesOf(file, context).filter((one) => !seen.has(one))) {
      seen.add(path);
      const content = await readBytesIfThere(path, MAX_EDITED_BYTES);
      bytes += content?.length ?? 0;
      if (seen.size > MAX_REFERENCED_FILES || bytes > MAX_EDITED_BYTES) throw tooMuch(context);
      // A file without these words leads nowhere, so it may have any form that Compose takes.
      if (content?.includes('extends') || content?.includes('include')) {
        all.push({ path, document: await ConfigDocument.parse(path, 'yaml', content) });
      }
    }
  }
  return all.slice(files.length);
}

function tooMuch({ directory }: PathContext): RuntimeError {
  return new RuntimeError(
    'compose_refused',
    `the Compose project ${directory} refers to more than ${MAX_REFERENCED_FILES} files or ${MAX_EDITED_BYTES / 2 ** 20} MiB: set "compose: ignore" in agent.yaml`,
  );
}

function referencesOf(file: ComposeFile, context: PathContext): string[] {
  const included = [file.document.get(['include'])].flat().flatMap((one) => valueAt(one, ['path']) ?? one);
  const extended = extendingServices(file).map(([, from]) => valueAt(from, ['file']));
  return [...new Set([...included, ...extended].flatMap((one) => pathsOf(file, one, context)))];
}

function extendingServices({ document }: ComposeFile): [name: string, from: ConfigValue][] {
  const services = document.get(['services']);
  return Object.entries(isMap(services) ? services : {}).flatMap(([name, service]): [string, ConfigValue][] => {
    const from = valueAt(service, ['extends']);
    return from === undefined ? [] : [[name, from]];
  });
}

/** Compose resolves a path from its file or from the project, depending on how the file was reached. */
function pathsOf({ path }: ComposeFile, written: unknown, { directory, variables }: PathContext): string[] {
  if (typeof written !== 'string') return [];
  const name = expand(written, variables);
  return name === '' ? [] : [resolve(dirname(path), name), resolve(directory, name)];
}
