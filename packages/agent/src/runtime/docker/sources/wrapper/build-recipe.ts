import { resolve } from 'node:path';
import { type ConfigValue, isList, isMap } from '../../../../config-edits/formats/config-syntax.ts';
import { type ComposeProject, scalarOf } from '../compose/compose-project.ts';
import { expand, type Variables } from '../compose/interpolation.ts';

/** `runtime.build` of the agent's configuration. */
export interface BuildSettings {
  readonly context: string;
  readonly dockerfile?: string | undefined;
  readonly args?: Variables | undefined;
}

/** How the operator builds the node's image. */
export interface BuildRecipe {
  readonly context: string;
  /** An absolute path. */
  readonly dockerfile: string;
  readonly args: Variables;
  /** Further options of `docker build`. */
  readonly options: readonly string[];
  /** Settings of the Compose service that the agent cannot pass on. */
  readonly unsupported: readonly string[];
  /** Where `args` come from; null for the agent's configuration. */
  readonly project: ComposeProject | null;
}

const PASSED_ON = ['target', 'network'];
/** They do not affect what the image does. */
const IGNORED = ['cache_from', 'cache_to', 'labels', 'no_cache', 'platforms', 'provenance', 'pull', 'sbom', 'tags'];

export function configuredRecipe({ context, dockerfile = 'Dockerfile', args = {} }: BuildSettings): BuildRecipe {
  return { context, dockerfile: resolve(context, dockerfile), args, options: [], unsupported: [], project: null };
}

/** Null if the service has no `build` section, or one without a Dockerfile on this host. */
export function composeRecipe(project: ComposeProject): BuildRecipe | null {
  const sections = project.settings(['build']).map((one) => (isMap(one) ? one : { context: one }));
  const build: Readonly<Record<string, ConfigValue>> = Object.assign({}, ...sections);
  if (sections.length === 0 || 'dockerfile_inline' in build) return null;
  const { variables } = project;
  const text = (name: string) => expand(scalarOf(build[name]) ?? '', variables);
  const context = resolve(project.directory, text('context'));
  const known = ['context', 'dockerfile', 'args', ...PASSED_ON, ...IGNORED];
  return {
    context,
    dockerfile: resolve(context, text('dockerfile') || 'Dockerfile'),
    args: Object.fromEntries(
      Object.entries(writtenArgs(project)).map(([name, value]) => [name, expand(value, variables)]),
    ),
    options: PASSED_ON.flatMap((name) => (text(name) === '' ? [] : [`--${name}=${text(name)}`])),
    unsupported: Object.keys(build).filter((name) => !known.includes(name) && !name.startsWith('x-')),
    project,
  };
}

/** The service's build arguments before variables are substituted. One without a value takes the variable's. */
export function writtenArgs(project: ComposeProject): Variables {
  const entries = project.settings(['build', 'args']).flatMap((args): (readonly [string, string | null])[] => {
    if (isMap(args)) return Object.entries(args).map(([name, value]) => [name, scalarOf(value)]);
    return (isList(args) ? args : []).map((item) => {
      const [name = '', value = null] = (scalarOf(item) ?? '').split(/=(.*)/s);
      return [name, value];
    });
  });
  const { variables } = project;
  const given = entries.filter(([name, value]) => value !== null || Object.hasOwn(variables, name));
  return Object.fromEntries(given.map(([name, value]) => [name, value ?? `$${name}`]));
}

export function setBuildArg(project: ComposeProject, name: string, value: string): void {
  const args = project.settings(['build', 'args']).at(-1);
  if (project.isOverriding || !isList(args)) project.set(['build', 'args', name], value);
  else
    project.set(
      ['build', 'args'],
      [...args.filter((item) => scalarOf(item)?.split('=')[0] !== name), `${name}=${value}`],
    );
}
