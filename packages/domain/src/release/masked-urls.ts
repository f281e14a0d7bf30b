/** The text without the passwords and query strings of the URLs in it. */
export function maskUrls(text: string): string {
  return text.replace(/\bhttps?:\/\/\S+/gi, (url) => url.replace(/\/\/.*@/, '//***@').replace(/\?.+/, '?***'));
}
