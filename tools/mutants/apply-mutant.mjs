/**
 * @typedef {object} Mutant
 * @property {string} name
 * @property {string} guarantee what the mutant breaks
 * @property {string} file the source file to change, relative to the repository root
 * @property {string} find a code fragment that occurs exactly once in `file`
 * @property {string} replace its replacement
 * @property {string} test the test file that must pass without the change and fail with it
 */

/**
 * @param {Mutant} mutant
 * @param {(file: string) => string | undefined} read returns undefined for a missing file
 * @returns {string | undefined} why the mutant no longer applies, or undefined if it does
 */
export function whyStale({ file, find, replace, test }, read) {
  const source = read(file);
  if (source === undefined) return `${file} does not exist`;
  if (read(test) === undefined) return `${test} does not exist`;
  if (find === replace) return 'its replacement changes nothing';
  const occurrences = source.split(find).length - 1;
  return occurrences === 1 ? undefined : `${file} must contain \`${find}\` once, but contains it ${occurrences} times`;
}

/** @returns {string} the source with the mutant's fragment replaced */
export function mutate({ find, replace }, source) {
  return source.split(find).join(replace); // String.replace would expand `$` patterns in the replacement.
}

/** The tier follows from the file name, as in vitest.config.ts. */
export function tierOf({ test }) {
  return /\.(db|workflow|host|crash|e2e|web)\.test\.ts$/.exec(test)?.[1] ?? 'unit';
}
