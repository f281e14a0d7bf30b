/** The values of a template's placeholders. One that is missing stays in the text. */
export type TemplateValues = Readonly<Record<string, string | undefined>>;

export function fillTemplate(template: string, values: TemplateValues): string {
  return template.replace(/\{(\w+)\}/g, (placeholder, name: string) => values[name] ?? placeholder);
}

const escaped = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');

/** Whether a name matches a pattern in which `*` is any text without a `/`. */
export function matchesPattern(pattern: string, name: string): boolean {
  return new RegExp(`^${pattern.split(/\*+/).map(escaped).join('[^/]*')}$`).test(name);
}

/** A file name without its archive extension. */
export function stemOf(name: string): string {
  return name.replace(/\.(tar\.(gz|xz|bz2|zst)|tgz|txz|tbz2?|zip|deb)$/i, '');
}

export const DEFAULT_TAG = 'v{version}';

/** The version in a tag; null if the tag belongs to another line of releases. */
export function versionInTag(template: string, tag: string): string | null {
  const pattern = template.split('{version}').map(escaped).join('(.+)');
  return new RegExp(`^${pattern}$`).exec(tag)?.[1] ?? null;
}

/** The value of `{version}` for what a person typed: a version with or without its `v`, or a whole tag. */
export function typedVersion(template: string, typed: string): string {
  const inTag = template === DEFAULT_TAG ? null : versionInTag(template, typed);
  return (inTag ?? typed).replace(/^v(?=\d)/i, '');
}
