import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { readYamlBytes } from '@hoodcloud/contracts/common/read-input-file';
import { FileFormatError, parseYamlDocuments, type YamlPart } from '@hoodcloud/contracts/files/yaml-file';
import { type AppliedDocument, appliedDocumentSchema } from '@hoodcloud/contracts/http/policies';
import { UsageError } from '../core/cli-error.ts';

/**
 * Reads every document from files and directories (their `*.yaml` and `*.yml` files, sorted by name).
 * @throws UsageError listing all problems with file, line and field; nothing is applied then
 */
export async function readDocuments(paths: readonly string[]): Promise<YamlPart<AppliedDocument>[]> {
  const files = (await Promise.all(paths.map(filesOf))).flat();
  const parts: YamlPart<AppliedDocument>[] = [];
  const problems: string[] = [];
  for (const file of files) {
    try {
      parts.push(...parseYamlDocuments(file, await readYamlBytes(file), appliedDocumentSchema));
    } catch (error) {
      if (!(error instanceof FileFormatError)) throw error;
      problems.push(...error.problems);
    }
  }
  problems.push(...twice(parts));
  if (problems.length > 0)
    throw new UsageError('The documents are invalid; nothing was applied.', { details: problems });
  if (parts.length === 0) throw new UsageError(`${paths.join(', ')}: no documents found.`);
  return parts;
}

async function filesOf(path: string): Promise<string[]> {
  const unreadable = (error: NodeJS.ErrnoException) => {
    throw new UsageError(`${path} can't be read: ${error.message}`, { next: 'hoodctl apply --help' });
  };
  const found = await stat(path).catch(unreadable);
  if (!found.isDirectory()) return [path];
  const names = await readdir(path).catch(unreadable);
  return names
    .filter((name) => /\.ya?ml$/i.test(name))
    .sort()
    .map((name) => join(path, name));
}

/** Reports documents with the same kind and name, since it is ambiguous which one applies. */
function twice(parts: readonly YamlPart<AppliedDocument>[]): string[] {
  const first = new Map<string, string>();
  return parts.flatMap(({ at, value: { kind, name } }) => {
    const before = first.get(`${kind}/${name}`);
    if (before !== undefined) return [`${at}: ${kind}/${name} is already defined at ${before}`];
    first.set(`${kind}/${name}`, at);
    return [];
  });
}
