/** `REPOSITORY:TAG`, where the tag has a whole version and at most words around it. A commit cannot be guessed. */
const TAGGED =
  /^([a-z0-9][\w.:-]*(?:\/[\w.-]+)+):((?:[a-z]+-)*v?)\d+(?:\.\d+)+((?:-[a-z]+)*)(?:@sha256:[0-9a-f]{64})?$/;
/** Suffixes that describe the image. Any other may belong to the version, as `-hotfix` does. */
const FLAVOR = /^(-(alpine|bookworm|debian|distroless|nonroot|slim|ubuntu))*$/;

/**
 * The image of a component's next release, spelled like those that its containers run: `org/node:v{version}`. Null unless
 * all of them agree, so that one node cannot choose what the others install.
 * @param images null for a container that has reported none
 */
export function imageTemplateOf(images: readonly (string | null)[]): string | null {
  const templates = images.map((image) => {
    const [, repository, prefix, suffix = ''] = TAGGED.exec(image ?? '') ?? [];
    return repository !== undefined && FLAVOR.test(suffix) ? `${repository}:${prefix}{version}${suffix}` : null;
  });
  return new Set(templates).size === 1 ? (templates[0] ?? null) : null;
}
