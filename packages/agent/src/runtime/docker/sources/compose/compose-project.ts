import { basename, dirname, join, resolve } from 'node:path';
import type { ConfigFormat, KeyPath } from '@hoodcloud/domain/config/config-key';
import type { FileChange } from '../../../../config-edits/change-journal.ts';
import { ConfigDocument } from '../../../../config-edits/formats/config-document.ts';
import { MAX_EDITED_BYTES } from '../../../../config-edits/formats/config-limits.ts';
import { type ConfigValue, isMap, Verbatim, valueAt } from '../../../../config-edits/formats/config-syntax.ts';
import { assignmentsOf } from '../../../../config-edits/formats/env-syntax.ts';
import { errnoOf } from '../../../../errors/agent-error.ts';
import { readBytesIfThere } from '../../../../host/read-if-there.ts';
import { RuntimeError } from '../../../contract/runtime-adapter.ts';
import type { ContainerInspect } from '../../api/container-inspect.ts';
import { type ComposeFile, hasReferences, referencedFiles, servicesExtending } from './compose-references.ts';
import { expand, expansionLimit, timesUsed, type Variables } from './interpolation.ts';

/** Where an upgrade writes: in the file that sets a value, in the project's override file, or nowhere. */
export type ComposeMode = 'edit' | 'override' | 'ignore';

const MAIN_FILE = /^(docker-)?compose\.ya?ml$/;
/** In Compose's order of preference. */
const OVERRIDE_FILES = ['compose', 'docker-compose'].flatMap((name) => [
  `${name}.override.yml`,
  `${name}.override.yaml`,
]);

/** A file of the project, with the edits made so far. */
interface Draft {
  readonly path: string;
  readonly format: ConfigFormat;
  readonly before: Buffer | null;
  document: ConfigDocument;
  readonly keys: KeyPath[];
}

interface Parts {
  readonly service: string;
  readonly directory: string;
  /** Later ones override earlier ones. */
  readonly files: readonly Draft[];
  readonly envFiles: readonly Draft[];
  /** Files that are only read, for what their services take from this one or its variables. */
  readonly referenced: readonly ComposeFile[];
  /** In override mode, the only file that is written. */
  readonly override: Draft | null;
}

/** The files from which Compose creates one service. Edits stay in memory until `changes` is written. */
export class ComposeProject {
  readonly #parts: Parts;

  private constructor(parts: Parts) {
    this.#parts = parts;
  }

  /**
   * Finds the files by the labels that Compose put on the container.
   * @returns null if Compose did not create it; the reason if its files are not on this host
   * @throws AgentError `config_edit_refused` | `compose_refused`
   */
  static async of({ Config }: ContainerInspect, mode: ComposeMode): Promise<ComposeProject | string | null> {
    const label = (name: string) => Config.Labels?.[`com.docker.compose.${name}`] ?? '';
    const [service, directory] = [label('service'), label('project.working_dir')];
    if (label('oneoff') !== 'False') return null;
    const paths = (list: string) => list.split(',').flatMap((path) => (path === '' ? [] : [resolve(directory, path)]));
    const named = await Promise.all(paths(label('project.config_files')).map((path) => draftOf(path, 'yaml')));
    // Compose does without its override file, which a rollback may have removed.
    const files = named.filter(({ path, before }) => before !== null || !OVERRIDE_FILES.includes(basename(path)));
    if (directory === '' || files.length === 0) return 'its labels do not name its Compose files';
    const missing = files.find(({ before }) => before === null);
    if (missing !== undefined) return `${missing.path} is not on this host`;
    if (!files.some((file) => file.document.get(['services', service]))) {
      return `the service ${service} is not defined in ${files.map(({ path }) => path).join(' or ')}`;
    }
    const envFiles = (await Promise.all(paths(label('project.environment_file') || '.env').map(envDraftOf))).flat();
    const override = mode === 'override' ? await overrideOf(files, envFiles) : null;
    const all = [...new Set(override ? [...files, override] : files)];
    const unlisted = await unlistedOverrides(all);
    return new ComposeProject({
      service,
      directory,
      files: all,
      referenced: [
        ...unlisted,
        ...(await referencedFiles([...all, ...unlisted], { directory, variables: variablesOf(envFiles) })),
      ],
      envFiles,
      override,
    });
  }

  get directory(): string {
    return this.#parts.directory;
  }

  get isOverriding(): boolean {
    return this.#parts.override !== null;
  }

  /** The variables of the project's env files. Those of the operator's shell are unknown. */
  get variables(): Variables {
    return variablesOf(this.#parts.envFiles);
  }

  /** A setting of the service in each file that has it, before variables are substituted. The last one counts. */
  settings(key: KeyPath): ConfigValue[] {
    return this.#parts.files.flatMap((file) => {
      const value = file.document.get(this.#pathOf(key));
      return value === undefined ? [] : [value];
    });
  }

  /** The other services for which a setting has the same value as for this one. */
  servicesSharing(key: KeyPath): string[] {
    const own = this.settings(key).at(-1);
    const services = this.#parts.files
      .map(({ document }) => document.get(['services']))
      .flatMap((all) => (isMap(all) ? Object.entries(all) : []));
    const sharing = services.filter(
      ([name, one]) => name !== this.#parts.service && own !== undefined && valueAt(one, key) === own,
    );
    return [...new Set(sharing.map(([name]) => name))];
  }

  /** Whether a variable has one use in the whole project, so that a new value changes nothing else. */
  isUsedOnce(name: string): boolean {
    const { envFiles, referenced } = this.#parts;
    const files = [...this.#parts.files, ...referenced];
    if (files.some(hasReferences)) return false;
    const sections = files.flatMap(({ document: { data } }) => Object.entries(isMap(data) ? data : {}));
    // Extension fields count where an alias uses them.
    const used = [
      ...sections.filter(([section]) => !section.startsWith('x-')),
      ...envFiles.flatMap(({ document }) => assignmentsOf(document.text).map(({ source }) => source)),
    ];
    return timesUsed(name, JSON.stringify(used)) === 1;
  }

  /** Sets a key of the service in the last file that has the key, or else in the last one that has the service. */
  set(key: KeyPath, value: ConfigValue): void {
    const { files, override } = this.#parts;
    const lastWith = (path: KeyPath) =>
      files.findLast(({ document }) => document.get(this.#pathOf(path)) !== undefined);
    const file = override ?? lastWith(key) ?? lastWith(key.slice(0, 1)) ?? lastWith([]);
    if (file === undefined) return;
    // Compose 1 refuses to merge files of different format versions.
    const version = files[0]?.document.get(['version']);
    if (file.before === null && version !== undefined)
      file.document = file.document.edit([{ path: ['version'], value: version }]);
    this.#keepInExtending(file, key);
    edit(file, this.#pathOf(key), value);
  }

  /**
   * Gives the services that inherit a key from this one its present value as their own. That is not among the keys to
   * revert in a file that was changed since, because such a service may have had its own upgrade by then.
   * @throws RuntimeError `compose_refused`
   */
  #keepInExtending(base: Draft, key: KeyPath): void {
    const { files, referenced, service, directory, override } = this.#parts;
    const context = { directory, variables: this.variables };
    const value = base.document.get(this.#pathOf(key));
    for (const file of [...files, ...referenced]) {
      const draft = (override ? [override] : files).find((one) => one === file);
      const inheriting = servicesExtending(file, base, service, context).filter(
        (name) => name !== service && file.document.get(['services', name, ...key]) === undefined,
      );
      if (inheriting.length === 0) continue;
      if (draft === undefined || value === undefined) {
        throw new RuntimeError(
          'compose_refused',
          `the service ${inheriting[0]} in ${file.path} extends ${service} and would change with it: give it its own "${key.join('.')}"`,
        );
      }
      draft.document = draft.document.edit(inheriting.map((name) => ({ path: ['services', name, ...key], value })));
    }
  }

  /** @returns false if the project can have no env file */
  setVariable(name: string, value: string): boolean {
    const { envFiles } = this.#parts;
    const file = envFiles.findLast(({ document }) => document.get([name]) !== undefined) ?? envFiles.at(-1);
    if (file !== undefined) edit(file, [name], value);
    return file !== undefined;
  }

  changes(): FileChange[] {
    return [...this.#parts.files, ...this.#parts.envFiles]
      .filter(({ keys, before, document }) => keys.length > 0 || before?.equals(document.content) === false)
      .map(({ path, before, document, format, keys }) => ({
        path,
        before,
        after: document.content,
        edited: { format, keys },
      }));
  }

  #pathOf(key: KeyPath): KeyPath {
    return ['services', this.#parts.service, ...key];
  }
}

/** Empty if Compose did not create the container. */
export function composeServiceOf({ Config }: ContainerInspect): string {
  return Config.Labels?.['com.docker.compose.service'] ?? '';
}

/**
 * The files that define the container's Compose service now.
 * @param others files to read besides those that its labels name
 */
export async function filesDefining(container: ContainerInspect, others: readonly string[] = []): Promise<string[]> {
  const label = (name: string) => container.Config.Labels?.[`com.docker.compose.project.${name}`] ?? '';
  const named = label('config_files')
    .split(',')
    .flatMap((path) => (path === '' ? [] : [resolve(label('working_dir'), path)]));
  const files = await Promise.all([...new Set([...named, ...others])].map((path) => draftOf(path, 'yaml')));
  return [...files, ...(await unlistedOverrides(files))]
    .filter(({ document }) => document.get(['services', composeServiceOf(container)]) !== undefined)
    .map(({ path }) => path);
}

/** A scalar of a Compose file as the text that Compose sees; null for anything else. */
export function scalarOf(value: ConfigValue | undefined): string | null {
  if (value instanceof Verbatim) return value.source;
  return value === undefined || typeof value === 'object' ? null : String(value);
}

function variablesOf(envFiles: readonly Draft[]): Variables {
  const variables: Record<string, string> = {};
  const counted = expansionLimit();
  for (const { name, source } of envFiles.flatMap(({ document }) => assignmentsOf(document.text))) {
    const value = source.replace(/^(["'])([\s\S]*)\1$/, '$2');
    variables[name] = source.startsWith("'") ? value : expand(value, variables, counted);
  }
  return variables;
}

function edit(file: Draft, path: KeyPath, value: ConfigValue): void {
  const edited = file.document.edit([{ path, value }]);
  if (edited === file.document) return;
  file.document = edited;
  file.keys.push(path);
}

async function draftOf(path: string, format: ConfigFormat): Promise<Draft> {
  const before = await readBytesIfThere(path, MAX_EDITED_BYTES);
  return {
    path,
    format,
    before,
    document: await ConfigDocument.parse(path, format, before ?? Buffer.alloc(0)),
    keys: [],
  };
}

/** Compose skips a directory named `.env`, which is a common name for a Python environment. */
async function envDraftOf(path: string): Promise<Draft[]> {
  try {
    return [await draftOf(path, 'env')];
  } catch (error) {
    if (errnoOf(error) === 'EISDIR') return [];
    throw error;
  }
}

/** An override file that is newer than the container is missing from its labels, but the next `up` reads it. */
async function unlistedOverrides([main, ...others]: readonly Draft[]): Promise<Draft[]> {
  if (main === undefined || others.length > 0 || !MAIN_FILE.test(basename(main.path))) return [];
  const found = await Promise.all(OVERRIDE_FILES.map((name) => draftOf(join(dirname(main.path), name), 'yaml')));
  return found.filter(({ before }) => before !== null);
}

/** The last of several files, or else the one that Compose reads beside a main file without being told to. */
async function overrideOf(files: readonly Draft[], envFiles: readonly Draft[]): Promise<Draft> {
  const [main, last] = [files[0]?.path ?? '', files.slice(1).at(-1)];
  if (last !== undefined) return last;
  if (
    !MAIN_FILE.test(basename(main)) ||
    envFiles.some(({ document }) => document.get(['COMPOSE_FILE']) !== undefined)
  ) {
    throw new RuntimeError(
      'compose_refused',
      `Compose reads no override file beside ${main}: start the project with a second file, or set "compose: edit" in agent.yaml`,
    );
  }
  return (await unlistedOverrides(files))[0] ?? draftOf(main.replace(/\.(ya?ml)$/, '.override.$1'), 'yaml');
}
