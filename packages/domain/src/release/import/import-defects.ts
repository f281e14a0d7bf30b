/** How a defect is reported. Its code is stable, because pipelines may match on it. */
interface DefectDefinition {
  /** What is wrong, for the operator; `{name}` is a parameter. */
  readonly sentence: string;
  /** What to do about it. */
  readonly advice: string;
}

/** The defects that block an import. For a platform that is not imported, they are only reported. */
export const IMPORT_ERRORS = {
  // the file itself
  file_malformed: {
    sentence: '{what}.',
    advice:
      'Download the file again and inspect it. Common causes are a partial download or an HTML page instead of JSON.',
  },
  version_unknown: {
    sentence: 'There is no version "{version}". Available versions: {known}.',
    advice: "Give one of them, spelled as in the file's `name`, `tag` or `recommended_version`.",
  },
  version_duplicate: {
    sentence: 'Two entries are called "{version}", at {places}.',
    advice: 'Select it by a `tag` that only one of them has, or have the file fixed.',
  },
  // which version it is
  version_missing: {
    sentence: 'No version is specified for "{name}".',
    advice: 'Give `--target-version`: the version that the new binary reports.',
  },
  version_disputed: {
    sentence: 'recommended_version is {recommended}, but the tag is {tag}.',
    advice: 'Find out which one the binaries are, and give it as `--target-version`.',
  },
  prerelease: {
    sentence: '{version} is a pre-release.',
    advice: 'Give `--allow-prerelease` if that is what you want, for example on a testnet.',
  },
  draft: {
    sentence: 'The release is a draft: its files may still change.',
    advice: 'Wait until it is published.',
  },
  // which files it has
  binaries_missing: {
    sentence: 'No binary is listed.',
    advice: 'The project announces source or images only: build the binary, or write the manifest manually.',
  },
  platform_missing: {
    sentence: 'There is no file for {platform}. Available platforms: {known}.',
    advice: 'Omit the platform (`--platform`), or get a build for it elsewhere.',
  },
  platform_mismatch: {
    sentence: 'The name of the file "{file}" indicates {found}, but it is listed under {platform}.',
    advice: 'Have the announcement fixed; a {platform} node cannot run it.',
  },
  image_only: {
    sentence: '"{url}" names a container image.',
    advice: 'Write the manifest manually, with the digest of the image: images are pinned by digest, not by tag.',
  },
  asset_ambiguous: {
    sentence: 'Several files are for {platform}: {files}.',
    advice: 'Choose one with `--asset PLATFORM=NAME`.',
  },
  asset_unknown: {
    sentence: 'The release has no file "{file}".',
    advice: 'The name must match exactly; the release lists them under `assets`.',
  },
  // where they are
  url_malformed: {
    sentence: '"{url}" is not a web URL.',
    advice: 'Have the announcement fixed.',
  },
  url_not_download: {
    sentence: '"{url}" is a web page or a source archive, not a binary.',
    advice: 'Have the announcement fixed, or import from the release instead.',
  },
  url_not_https: {
    sentence: '"{url}" is not https, so the download can be read and altered in transit.',
    advice: 'Most servers have the same file under https; have the announcement fixed.',
  },
  url_shared: {
    sentence: '{platform} and {other} have the same file.',
    advice:
      'One of them is wrong, unless it is an archive with a binary for each: then give `--member PLATFORM=FILE` for both.',
  },
  url_other_version: {
    sentence: 'The URL points to release {found}, but the version is {version}.',
    advice: 'Have the announcement fixed, or give `--target-version` if the URL is correct.',
  },
  // what they hash to
  checksum_missing: {
    sentence: 'No checksum is given for {platform}.',
    advice:
      "Take it from the project's own list: `--checksums FILE`. A checksum of what was just downloaded proves nothing.",
  },
  checksum_without_algorithm: {
    sentence: '"{checksum}" does not name its algorithm: 64 digits may be SHA-256 or another hash.',
    advice: 'Use `--verify` to download the file and check, or have the prefix "sha256:" added.',
  },
  checksum_wrong_algorithm: {
    sentence: '"{checksum}" is {algorithm}, but only SHA-256 is accepted.',
    advice: 'Look for a list of SHA-256 sums (SHA256SUMS, checksums.txt) and give it as `--checksums`.',
  },
  checksum_malformed: {
    sentence: '"{checksum}" is not a SHA-256 checksum: it has {length}, and a SHA-256 has 64 hex digits.',
    advice: 'It is truncated or mistyped: have it fixed. The import never pads or trims a checksum.',
  },
  checksum_shared: {
    sentence: '{platform} and {other} have the same checksum but different files.',
    advice: 'One was copied to the other: take both from the checksum list of the release (`--checksums`).',
  },
  checksum_disputed: {
    sentence: 'Two checksums are given for "{file}": {one} and {two}.',
    advice: 'One of them belongs to a different build, or the file was changed. Ask the project.',
  },
  // archives
  archive_member_missing: {
    sentence: '"{file}" is an archive, and the binary inside it is not specified.',
    advice: 'Give `--member FILE`, as `tar -tf` lists it.',
  },
  archive_unsupported: {
    sentence: '"{file}" is not in an archive format that agents can unpack.',
    advice: 'Agents unpack .tar.gz, .tar.xz, .tar.bz2, .tar.zst and .zip, and install .deb packages.',
  },
  // an on-chain plan
  plan_info_empty: {
    sentence: "The plan's info is empty: the chain announces no binaries.",
    advice: 'Import from the release instead: `hoodctl import github-release`.',
  },
  plan_info_unchecked: {
    sentence: "The plan's info is the URL {url} without a checksum: its content may change after the vote.",
    advice: 'Review its current content, save it to a file, and import that file.',
  },
  // what --verify finds
  download_failed: {
    sentence: 'The file could not be downloaded: {why}.',
    advice: 'Try again. A withdrawn release returns 404.',
  },
  checksum_differs: {
    sentence: 'The downloaded file hashes to {found}, but {checksum} was announced.',
    advice: 'The file was replaced, or the announcement is wrong. Do not continue until the project confirms which.',
  },
  program_other_platform: {
    sentence: 'The binary is built for {found}, but it is listed under {platform}.',
    advice: 'Have the announcement fixed; a {platform} node cannot run it.',
  },
  member_not_found: {
    sentence: 'The archive has no file "{member}".',
    advice: 'List the files with `tar -tf`; the name must match exactly.',
  },
  signature_missing: {
    sentence: '{message}',
    advice: 'The project signs its releases. Ask it why this one is not signed.',
  },
  signature_invalid: {
    sentence: '{message}',
    advice: 'Do not install it, unless the project has announced a new key.',
  },
} as const satisfies Readonly<Record<string, DefectDefinition>>;

/** The defects with which an import continues. */
export const IMPORT_WARNINGS = {
  version_spelled_twice: {
    sentence: 'recommended_version is {recommended} and the tag is {tag}: the tag is used.',
    advice: 'No action is needed if nodes report the tag; otherwise give `--target-version`.',
  },
  height_missing: {
    sentence: 'No height is given, so the upgrade cannot wait for one.',
    advice: 'Take the height from the chain itself (`BINARY query upgrade plan`).',
  },
  platform_unknown: {
    sentence: '"{platform}" is not a known platform and is skipped.',
    advice: 'Platforms use Go names, such as linux/amd64. "any" names no platform, so it is never imported.',
  },
  checksum_upper_case: {
    sentence: '"{checksum}" is in upper case; it was converted to lower case.',
    advice: 'No action is needed.',
  },
  checksum_line_malformed: {
    sentence: 'The line "{line}" is not a file checksum and was skipped.',
    advice: 'Supported formats: `HASH  NAME`, `HASH *NAME`, `SHA256 (NAME) = HASH`.',
  },
  signature_unchecked: { sentence: '{message}', advice: 'Try again, or verify the signature yourself.' },
  key_not_pinned: {
    sentence: '{message}',
    advice: 'Compare the fingerprint with the one that the project announces.',
  },
  release_unreadable: {
    sentence: '{message}',
    advice: "The release's own checksums and signatures were not read. Try again.",
  },
} as const satisfies Readonly<Record<string, DefectDefinition>>;

export const IMPORT_DEFECTS = { ...IMPORT_ERRORS, ...IMPORT_WARNINGS };
export type ImportDefectCode = keyof typeof IMPORT_DEFECTS;

/** A location in the announcement. */
export interface AnnouncedLocation {
  /** The file or URL that was read. */
  readonly file: string;
  /** Path of the field in it, `versions[3].binaries.linux/amd64`, or `line 7`; empty: the file as a whole. */
  readonly field: string;
}

/** One thing that is wrong with an announcement. */
export interface ImportDefect extends AnnouncedLocation {
  readonly code: ImportDefectCode;
  readonly stops: boolean;
  /** The message for the operator. */
  readonly message: string;
  readonly advice: string;
}

/**
 * Makes a defect.
 * @param relevant false for a platform that is not imported, so the defect is reported but does not block
 */
export function importDefect(
  code: ImportDefectCode,
  { file, field }: AnnouncedLocation,
  params: Readonly<Record<string, string>> = {},
  relevant = true,
): ImportDefect {
  const { sentence, advice } = IMPORT_DEFECTS[code];
  const stops = relevant && code in IMPORT_ERRORS;
  const filled = (text: string) => text.replace(/\{(\w+)\}/g, (_, name: string) => params[name] ?? '?');
  return { code, stops, file, field, message: filled(sentence), advice: filled(advice) };
}

export function placeText({ file, field }: AnnouncedLocation): string {
  return field === '' ? file : `${file}: ${field}`;
}

/** The defect as one line: location, message and code. */
export function defectLine(defect: ImportDefect): string {
  return `${placeText(defect)}: ${defect.message} (${defect.code})`;
}
