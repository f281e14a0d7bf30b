const CUT = '…\n(Shortened; use hoodctl for the rest.)';

/**
 * Fits text into a channel's limit without cutting a character in two. A summary lists its most severe events first,
 * so those remain.
 * @param openEscape matches an escape of the channel's markup that the cut has left unfinished at the end
 */
export function shortened(text: string, limit: number, openEscape?: RegExp): string {
  if (text.length <= limit) return text;
  const kept = text.slice(0, limit - CUT.length).replace(/[\uD800-\uDBFF]$/, '');
  return (openEscape ? kept.replace(openEscape, '') : kept) + CUT;
}
