/** What a defect does to an import. */
interface DefectDefinition {
  /** Whether the defect blocks the import. For a platform that is not imported, it is only reported. */
  readonly stops: boolean;
  /** What is wrong, for the operator; `{name}` is a parameter. */
  readonly sentence: string;
  /** What to do about it. */
  readonly advice: string;
}

/** Every defect that an announcement can have. The codes are stable, because pipelines may match on them. */
export const IMPORT_DEFECTS = {
  // the file itself
  file_malformed: {
    stops: true,
    sentence: '{what}.',
    advice:
      'Download the file again and inspect it. Common causes are a partial download or an HTML page instead of JSON.',
  },
  version_unknown: {
    stops: true,
    sentence: 'There is no version "{version}". Available versions: {known}.',
    advice: "Give one of them, spelled as in the file's `name`, `tag` or `recommended_version`.",
  },
  version_duplicate: {
    stops: true,
    sentence: 'Two entries are called "{version}", at {places}.',
    advice: 'Select it by a `tag` that only one of them has, or have the file fixed.',
  },
  // which version it is
  version_missing: {
    stops: true,
    sentence: 'No version is specified for "{name}".',
    advice: 'Give `--target-version`: the version that the new binary reports.',
  },
  version_disputed: {
    stops: true,
    sentence: 'recommended_version is {recommended}, but the tag is {tag}.',
    advice: 'Find out which one the binaries are, and give it as `--target-version`.',
  },
  version_spelled_twice: {
    stops: false,
    sentence: 'recommended_version is {recommended} and the tag is {tag}: the tag is used.',
    advice: 'No action is needed if nodes report the tag; otherwise give `--target-version`.',
  },
  prerelease: {
    stops: true,
    sentence: '{version} is a pre-release.',
    advice: 'Give `--allow-prerelease` if that is what you want, for example on a testnet.',
  },
  draft: {
    stops: true,
    sentence: 'The release is a draft: its files may still change.',
    advice: 'Wait until it is published.',
  },
  height_missing: {
    stops: false,
    sentence: 'No height is given, so the upgrade cannot wait for one.',
    advice: 'Take the height from the chain itself (`BINARY query upgrade plan`).',
  },
  // which files it has
  binaries_missing: {
    stops: true,
    sentence: 'No binary is listed.',
    advice: 'The project announces source or images only: build the binary, or write the manifest manually.',
  },
  platform_missing: {
    stops: true,
    sentence: 'There is no file for {platform}. Available platforms: {known}.',
    advice: 'Omit the platform (`--platform`), or get a build for it elsewhere.',
  },
  platform_unknown: {
    stops: false,
    sentence: '"{platform}" is not a known platform and is skipped.',
    advice: 'Platforms use Go names, such as linux/amd64. "any" names no platform, so it is never imported.',
  },
  platform_mismatch: {
    stops: true,
    sentence: 'The name of the file "{file}" indicates {found}, but it is listed under {platform}.',
    advice: 'Have the announcement fixed; a {platform} node cannot run it.',
  },
  image_only: {
    stops: true,
    sentence: '"{url}" names a container image.',
    advice: 'Write the manifest manually, with the digest of the image: images are pinned by digest, not by tag.',
  },
  asset_ambiguous: {
    stops: true,
    sentence: 'Several files are for {platform}: {files}.',
    advice: 'Choose one with `--asset PLATFORM=NAME`.',
  },
  asset_unknown: {
    stops: true,
    sentence: 'The release has no file "{file}".',
    advice: 'The name must match exactly; the release lists them under `assets`.',
  },
  // where they are
  url_malformed: {
    stops: true,
    sentence: '"{url}" is not a web URL.',
    advice: 'Have the announcement fixed.',
  },
  url_not_download: {
    stops: true,
    sentence: '"{url}" is a web page or a source archive, not a binary.',
    advice: 'Have the announcement fixed, or import from the release instead.',
  },
  url_not_https: {
    stops: true,
    sentence: '"{url}" is not https, so the download can be read and altered in transit.',
    advice: 'Most servers have the same file under https; have the announcement fixed.',
  },
  url_shared: {
    stops: true,
    sentence: '{platform} and {other} have the same file.',
    advice:
      'One of them is wrong, unless it is an archive with a binary for each: then give `--member PLATFORM=FILE` for both.',
  },
  url_other_version: {
    stops: true,
    sentence: 'The URL points to release {found}, but the version is {version}.',
    advice: 'Have the announcement fixed, or give `--target-version` if the URL is correct.',
  },
  // what they hash to
  checksum_missing: {
    stops: true,
    sentence: 'No checksum is given for {platform}.',
    advice:
      "Take it from the project's own list: `--checksums FILE`. A checksum of what was just downloaded proves nothing.",
  },
  checksum_without_algorithm: {
    stops: true,
    sentence: '"{checksum}" does not name its algorithm: 64 digits may be SHA-256 or another hash.',
    advice: 'Use `--verify` to download the file and check, or have the prefix "sha256:" added.',
  },
  checksum_wrong_algorithm: {
    stops: true,
    sentence: '"{checksum}" is {algorithm}, but only SHA-256 is accepted.',
    advice: 'Look for a list of SHA-256 sums (SHA256SUMS, checksums.txt) and give it as `--checksums`.',
  },
  checksum_malformed: {
    stops: true,
    sentence: '"{checksum}" is not a SHA-256 checksum: it has {length}, and a SHA-256 has 64 hex digits.',
    advice: 'It is truncated or mistyped: have it fixed. The import never pads or trims a checksum.',
  },
  checksum_upper_case: {
    stops: false,
    sentence: '"{checksum}" is in upper case; it was converted to lower case.',
    advice: 'No action is needed.',
  },
  checksum_shared: {
    stops: true,
    sentence: '{platform} and {other} have the same checksum but different files.',
    advice: 'One was copied to the other: take both from the checksum list of the release (`--checksums`).',
  },
  checksum_disputed: {
    stops: true,
    sentence: 'Two checksums are given for "{file}": {one} and {two}.',
    advice: 'One of them belongs to a different build, or the file was changed. Ask the project.',
  },
  checksum_line_malformed: {
    stops: false,
    sentence: 'The line "{line}" is not a file checksum and was skipped.',
    advice: 'Supported formats: `HASH  NAME`, `HASH *NAME`, `SHA256 (NAME) = HASH`.',
  },
  // archives
  archive_member_missing: {
    stops: true,
    sentence: '"{file}" is an archive, and the binary inside it is not specified.',
    advice: 'Give `--member FILE`, as `tar -tf` lists it.',
  },
  archive_unsupported: {
    stops: true,
    sentence: '"{file}" is not in an archive format that agents can unpack.',
    advice: 'Agents unpack .tar.gz, .tar.xz, .tar.bz2, .tar.zst and .zip, and install .deb packages.',
  },
  // an on-chain plan
  plan_info_empty: {
    stops: true,
    sentence: "The plan's info is empty: the chain announces no binaries.",
    advice: 'Import from the release instead: `hoodctl import github-release`.',
  },
  plan_info_unchecked: {
    stops: true,
    sentence: "The plan's info is the URL {url} without a checksum: its content may change after the vote.",
    advice: 'Review its current content, save it to a file, and import that file.',
  },
  // what --verify finds
  download_failed: {
    stops: true,
    sentence: 'The file could not be downloaded: {why}.',
    advice: 'Try again. A withdrawn release returns 404.',
  },
  checksum_differs: {
    stops: true,
    sentence: 'The downloaded file hashes to {found}, but {checksum} was announced.',
    advice: 'The file was replaced, or the announcement is wrong. Do not continue until the project confirms which.',
  },
  program_other_platform: {
    stops: true,
    sentence: 'The binary is built for {found}, but it is listed under {platform}.',
    advice: 'Have the announcement fixed; a {platform} node cannot run it.',
  },
  member_not_found: {
    stops: true,
    sentence: 'The archive has no file "{member}".',
    advice: 'List the files with `tar -tf`; the name must match exactly.',
  },
  signature_missing: {
    stops: true,
    sentence: '{message}',
    advice: 'The project signs its releases. Ask it why this one is not signed.',
  },
  signature_invalid: {
    stops: true,
    sentence: '{message}',
    advice: 'Do not install it, unless the project has announced a new key.',
  },
  signature_unchecked: { stops: false, sentence: '{message}', advice: 'Try again, or verify the signature yourself.' },
  key_not_pinned: {
    stops: false,
    sentence: '{message}',
    advice: 'Compare the fingerprint with the one that the project announces.',
  },
  release_unreadable: {
    stops: false,
    sentence: '{message}',
    advice: "The release's own checksums and signatures were not read. Try again.",
  },
} as const satisfies Readonly<Record<string, DefectDefinition>>;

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
  const { stops, sentence, advice } = IMPORT_DEFECTS[code];
  const filled = (text: string) => text.replace(/\{(\w+)\}/g, (_, name: string) => params[name] ?? '?');
  return { code, stops: stops && relevant, file, field, message: filled(sentence), advice: filled(advice) };
}

export function placeText({ file, field }: AnnouncedLocation): string {
  return field === '' ? file : `${file}: ${field}`;
}

/** The defect as one line: location, message and code. */
export function defectLine(defect: ImportDefect): string {
  return `${placeText(defect)}: ${defect.message} (${defect.code})`;
}
