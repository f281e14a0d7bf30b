/** The optional dependencies that are currently degraded, by name. The process keeps working without them. */
const known = new Map<string, string>();

/** Marks a part as degraded with a message, or as recovered with null. */
export function setDegradation(part: string, sentence: string | null): void {
  if (sentence === null) known.delete(part);
  else known.set(part, sentence);
}

/** Every degradation as `part: message`. `/readyz` lists them but still returns 200. */
export function degradations(): string[] {
  return [...known].map(([part, sentence]) => `${part}: ${sentence}`).sort();
}
