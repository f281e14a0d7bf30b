/** An option's description begins one too, because the end of a log may lack the heading. */
const BEGINS = /^(usage( of \S+)?:|NAME:\s*$|\s+(-\w, )?--[a-z])/i;
/** Blank and indented lines, headings, options and the closing hint. Some logs drop the indentation. */
const CONTINUES = /^(\s|$|[A-Z][\w ]*:\s*$|(-\w, )?--?\w.*\s\s|Use ".*--help"|For more information)|\[flags\]$/;
const ERROR = /^\s*(ERROR|FATAL|Error:)/;

/**
 * A program's output without the usage text that many print beside an error, and which is full of words such as `error`
 * and `fatal`. Output that has nothing else stays as it is.
 */
export function withoutUsage(lines: readonly string[]): readonly string[] {
  let isUsage = false;
  const kept = lines.filter((line) => {
    isUsage = BEGINS.test(line) || (isUsage && CONTINUES.test(line) && !ERROR.test(line));
    return !isUsage;
  });
  return kept.some((line) => line.trim() !== '') ? kept : lines;
}
