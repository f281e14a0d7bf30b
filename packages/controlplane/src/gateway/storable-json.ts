/** As JSON.stringify writes NUL and half a surrogate pair; a backslash is matched so that what follows it is taken as text. */
const UNSTORABLE = /(\\\\)|\\u(?:0000|d[89a-f]..)/g;

/**
 * JSON text that Postgres takes as jsonb: NUL and halves of characters, which it refuses in keys and values, become U+FFFD.
 * What a crashing node writes to its log ends up in results, and one odd byte must not lose a result, or a whole batch.
 */
export function storableJson(value: unknown): string {
  return JSON.stringify(value).replace(UNSTORABLE, (_, backslash?: string) => backslash ?? '\uFFFD');
}

/** Text that Postgres takes, cut to the column's length in characters. */
export function storableText(text: string, maxLength = Number.POSITIVE_INFINITY): string {
  const clean = text.replaceAll('\0', '\uFFFD');
  return clean.length > maxLength ? clean.slice(0, maxLength) : clean;
}

/** `linux/amd64`; null when an agent doesn't say it in a form that can be one. */
export function platformOf(said: { readonly os: string; readonly arch: string } | undefined): string | null {
  const platform = `${said?.os}/${said?.arch}`;
  return /^[a-z0-9]{1,20}\/[a-z0-9]{1,20}$/.test(platform) ? platform : null;
}
