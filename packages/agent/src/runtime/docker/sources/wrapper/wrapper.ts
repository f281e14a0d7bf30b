import type { FileChange } from '../../../../config-edits/change-journal.ts';
import { type Range, replaceRange } from '../../../../config-edits/formats/text-ranges.ts';
import { readBytesIfThere } from '../../../../host/read-if-there.ts';
import { isSameRepository, withoutTag } from '../../../artifacts/image-reference.ts';
import { RuntimeError } from '../../../contract/runtime-adapter.ts';
import { referencesOf, setThroughVariable, type TaggedImage } from '../compose/compose-image.ts';
import { expand, expansionLimit, solveLastVariable, timesUsed, type Variables } from '../compose/interpolation.ts';
import { type BuildRecipe, setBuildArg, writtenArgs } from './build-recipe.ts';

const MAX_DOCKERFILE_BYTES = 256 * 1024;

/** A `FROM` that names the vendor's image. */
interface Base {
  /** As it is written. */
  readonly text: string;
  readonly range: Range;
}

/** An image that the operator builds on the vendor's. */
export interface Wrapper {
  readonly recipe: BuildRecipe;
  /** The Dockerfile's bytes, one character each. */
  readonly source: string;
  /** The values of the build arguments that a `FROM` can use. */
  readonly variables: Variables;
  readonly bases: readonly Base[];
}

/** Null if no stage of the recipe's Dockerfile starts from an image of this repository. */
export async function wrapperOf(recipe: BuildRecipe, repository: string): Promise<Wrapper | null> {
  const content = await readBytesIfThere(recipe.dockerfile, MAX_DOCKERFILE_BYTES);
  if (content === null) return null;
  if (content.length > MAX_DOCKERFILE_BYTES) {
    throw new RuntimeError(
      'build_failed',
      `${recipe.dockerfile} is larger than the limit of ${MAX_DOCKERFILE_BYTES / 1024} KiB`,
    );
  }
  const source = content.toString('latin1');
  const { DockerfileParser } = await import('dockerfile-ast');
  const dockerfile = DockerfileParser.parse(source.replace(/^\xef\xbb\xbf/, '   '));
  const variables: Record<string, string> = {};
  const counted = expansionLimit();
  for (const property of dockerfile.getInitialARGs().flatMap((arg) => arg.getProperties())) {
    const name = property.getName();
    variables[name] = recipe.args[name] ?? expand(property.getValue() ?? '', variables, counted);
  }
  const lines = source.split('\n');
  const offset = ({ line, character }: { line: number; character: number }) =>
    lines.slice(0, line).reduce((sum, text) => sum + text.length + 1, character);
  const bases = dockerfile.getFROMs().flatMap((from): Base[] => {
    const found = from.getImageRange();
    if (found === null) return [];
    const range: Range = [offset(found.start), offset(found.end)];
    const text = source.slice(...range);
    const name = withoutTag(expand(text, variables).split('@')[0] ?? '');
    return isSameRepository(name, repository) ? [{ text, range }] : [];
  });
  return bases.length === 0 ? null : { recipe, source, variables, bases };
}

/** The Dockerfile with another image in place of these bases. */
export function dockerfileOn({ source, bases }: Pick<Wrapper, 'source' | 'bases'>, reference: string): Buffer {
  return Buffer.from(
    bases.reduceRight((text, { range }) => replaceRange(text, range, reference), source),
    'latin1',
  );
}

/**
 * Makes the operator's next build start from the new image: through the build argument that names the base if there is
 * one, and otherwise in the Dockerfile.
 * @returns the Dockerfile's change, if it needs one
 */
export function setBase(wrapper: Wrapper, image: TaggedImage): FileChange[] {
  const { recipe, source, variables } = wrapper;
  const stale = wrapper.bases.filter(({ text }) => !expand(text, variables).endsWith(`@${image.digest}`));
  const [first] = stale;
  if (first === undefined) return [];
  const wanted = referencesOf(image, expand(first.text, variables));
  if (stale.length === 1 && setThroughArgument(wrapper, first, wanted)) return [];
  return [
    {
      path: recipe.dockerfile,
      before: Buffer.from(source, 'latin1'),
      after: dockerfileOn({ source, bases: stale }, wanted[0]),
    },
  ];
}

/** An argument that other instructions use too must not get a digest. */
function setThroughArgument(
  { recipe: { project }, source, variables }: Wrapper,
  base: Base,
  wanted: readonly string[],
): boolean {
  const solved = solveLastVariable(base.text, variables, wanted);
  if (project === null || solved === null || timesUsed(solved.name, source) > 1) return false;
  const written = writtenArgs(project)[solved.name];
  if (written === undefined && !project.isOverriding) return false;
  if (!setThroughVariable(project, written ?? '', [solved.value], false))
    setBuildArg(project, solved.name, solved.value);
  return true;
}
