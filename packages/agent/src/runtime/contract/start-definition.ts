import { stat } from 'node:fs/promises';
import { readSmall } from '../../host/read-small.ts';

export interface Part {
  readonly text: string;
  /** A process that began before this may have been started from another text. */
  readonly editedAtMs: number;
}

/** What the next start of a service takes its arguments and variables from. */
export interface StartDefinition {
  readonly parts: readonly Part[];
  /** The agent's path for one of the service's; null if it has none that outlasts the process. */
  readonly hostPath: (path: string) => string | null;
}

export function commandDefinition(words: readonly string[]): StartDefinition {
  return { parts: [{ text: commandText(words), editedAtMs: 0 }], hostPath: (path) => path };
}

function commandText(words: readonly string[]): string {
  return words.map((word) => word.replace(/^([\w.-]+=)?(\/(?!.* -).* .*)$/, '$1"$2"')).join(' ');
}

export async function partsAt(paths: readonly string[]): Promise<Part[]> {
  const parts = paths.map(async (path) => {
    const [bytes, file] = await Promise.all([readSmall(path), stat(path).catch(() => null)]);
    return bytes && file ? [{ text: bytes.toString(), editedAtMs: file.ctimeMs }] : [];
  });
  return (await Promise.all(parts)).flat();
}
