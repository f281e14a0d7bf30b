/** Matches escaped NUL and lone surrogates. An escaped backslash is matched too, so the text after it is skipped. */
const UNSTORABLE = /(\\\\)|\\u(?:0000|d[89a-f]..)/g;

/**
 * Serializes a value for a jsonb column. Postgres rejects NUL and lone surrogates, so they become U+FFFD. Results
 * contain the logs of crashing nodes, and one bad byte must not lose a result or a whole batch.
 */
export function storableJson(value: unknown): string {
  return JSON.stringify(value).replace(UNSTORABLE, (_, backslash?: string) => backslash ?? '\uFFFD');
}

/** Replaces NUL and truncates the text to the column's length. */
export function storableText(text: string, maxLength = Number.POSITIVE_INFINITY): string {
  const clean = text.replaceAll('\0', '\uFFFD');
  return clean.length > maxLength ? clean.slice(0, maxLength) : clean;
}

/** Formats a platform such as `linux/amd64`. Null when the agent's values are missing or invalid. */
export function platformOf(said: { readonly os: string; readonly arch: string } | undefined): string | null {
  const platform = `${said?.os}/${said?.arch}`;
  return /^[a-z0-9]{1,20}\/[a-z0-9]{1,20}$/.test(platform) ? platform : null;
}
