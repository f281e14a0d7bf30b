/** The text without the passwords and query strings of the URLs in it. */
export function maskUrls(text: string): string {
  return text.replace(/\bhttps?:\/\/\S+/gi, (url) => url.replace(/\/\/.*@/, '//***@').replace(/\?.+/, '?***'));
}

const URL_IN_TEXT = /https?:\/\/[^\s"<>]+/gi;
const USER_AND_PASSWORD = /(https?:\/\/)[^/?#]*@/gi;
/** Query parameters that carry a token or make a URL presigned, as S3, Azure, GitHub and GitLab name them. */
const SECRET_PARAMETER =
  /([?&](?:[\w.-]*(?:token|secret|password|signature|credential|key|jwt|hmac)|sig|auth)=)[^&#]+/gi;

/**
 * Like `maskUrls`, for text that programs may read or that people wrote: of a query, only the parameters that are
 * known to be secret are masked, so that an ordinary link stays usable.
 */
export function maskUrlSecrets(text: string): string {
  if (!text.includes('://')) return text;
  return text.replace(URL_IN_TEXT, (url) =>
    url.replace(USER_AND_PASSWORD, '$1***@').replace(SECRET_PARAMETER, '$1***'),
  );
}

/** A JSON value with `maskUrlSecrets` applied to its strings, except below the fields named in `kept`. */
export function maskUrlSecretsIn<Value>(value: Value, kept: readonly string[] = []): Value {
  if (typeof value === 'string') return maskUrlSecrets(value) as Value;
  if (Array.isArray(value)) return value.map((item) => maskUrlSecretsIn(item, kept)) as Value;
  if (typeof value !== 'object' || value === null) return value;
  const masked = Object.entries(value).map(([name, item]) => [
    name,
    kept.includes(name) ? item : maskUrlSecretsIn(item, kept),
  ]);
  return Object.fromEntries(masked) as Value;
}
