import { chainPathOf, isDefinition, profilePath } from './chain-paths.ts';
import { findCut } from './cut-file.ts';

/** How long a file that lost its last lines must stay unchanged before it counts as an edit. */
export const SETTLE_MS = 60_000;

export interface ChainFile {
  /** Relative to the config directory. */
  readonly path: string;
  /** `source`: the directory or bucket. `stored`: added through the API. */
  readonly origin: 'source' | 'stored';
  readonly content: Uint8Array;
  /** `sha256:<hex>` of the content. */
  readonly hash: string;
  /** Why the content must not be used, even if it parses. */
  readonly refusal?: readonly string[];
}

/** Why a file of the source is not in force. */
export interface FileProblem {
  readonly path: string;
  readonly kind: 'invalid' | 'cut' | 'shortened' | 'missing';
  /** Each starts with the path and, if there is one, the line. */
  readonly messages: readonly string[];
  /** Of the rejected content; null when the file is missing. */
  readonly hash: string | null;
  /** When this content was first rejected. */
  readonly since: number;
}

export type FilesByPath = ReadonlyMap<string, ChainFile>;

export interface ChainSnapshot {
  /** The files in force. */
  readonly files: FilesByPath;
  readonly problems: readonly FileProblem[];
}

export interface LoadFacts {
  readonly chain: string;
  readonly before: ChainSnapshot;
  /** Null when the source cannot be read. */
  readonly source: readonly ChainFile[] | null;
  readonly stored: readonly ChainFile[];
  /** A file's errors, and the paths of the templates that it names. */
  readonly check: (file: ChainFile) => { readonly errors: readonly string[]; readonly templates: readonly string[] };
  readonly hasNodes: boolean;
  /** The manifests of the active rollout or group; null when the chain has neither. */
  readonly activeManifests: readonly string[] | null;
  /** Somebody is starting new work from these files, and so has finished editing them. */
  readonly requested: boolean;
  readonly now: number;
}

export interface NextSnapshot extends ChainSnapshot {
  /** What new work reads. A rejected file is here with its `refusal`, so that nobody gets an older one unawares. */
  readonly latest: FilesByPath;
}

type Finding = Omit<FileProblem, 'since'>;

/**
 * Decides which files are in force after a load. The profile and the runtime file change together or not at all. Each
 * manifest and template stands alone, so that a broken one does not hold back the others.
 */
export function nextSnapshot(facts: LoadFacts): NextSnapshot {
  const { before, source, stored, check } = facts;
  const fromSource = source ?? [...before.files.values()].filter(({ origin }) => origin === 'source');
  const found = new Map([...stored, ...fromSource].map((file) => [file.path, file]));
  const rejected: Finding[] = [...found.values()].flatMap((file) => rejectionOf(file, facts) ?? []);
  const missing = source === null ? [] : missingFiles(facts, found);
  // An outage of the source says nothing about its files, so what was wrong with them still is.
  const earlier = source === null ? before.problems : [];
  const findings = new Map([...earlier, ...rejected, ...missing].map((finding) => [finding.path, finding]));

  const refused = [...findings.values()].filter(({ kind }) => kind !== 'missing');
  const holdsDefinition = refused.some(({ path }) => isDefinition(path));
  const isHeld = (path: string): boolean => findings.has(path) || (holdsDefinition && isDefinition(path));
  const files = new Map([
    ...[...found].filter(([path]) => !isHeld(path)),
    ...[...before.files].filter(([path, file]) => isHeld(path) && check(file).errors.length === 0),
  ]);

  const latest = new Map(found);
  const chainIsMissing = findings.get(profilePath(facts.chain))?.kind === 'missing';
  for (const { path, kind, messages, hash } of findings.values()) {
    const kept = files.get(path);
    if (kind !== 'missing') {
      const file = found.get(path) ?? { path, origin: 'source', content: new Uint8Array(), hash: hash ?? '' };
      latest.set(path, { ...file, refusal: messages });
    } else if (kept && (isDefinition(path) || chainIsMissing)) latest.set(path, kept);
    // Deleting a manifest is how a release is withdrawn.
    else latest.delete(path);
  }

  const problems = [...findings.values()]
    .map((finding) => ({ ...finding, since: sinceOf(finding, facts) }))
    .sort((a, b) => Number(isDefinition(b.path)) - Number(isDefinition(a.path)) || (a.path < b.path ? -1 : 1));
  return { files, problems, latest };
}

function sinceOf({ path, hash }: Pick<Finding, 'path' | 'hash'>, { before, now }: LoadFacts): number {
  return before.problems.find((problem) => problem.path === path && problem.hash === hash)?.since ?? now;
}

function rejectionOf(file: ChainFile, facts: LoadFacts): Finding | null {
  const { path, hash } = file;
  const { errors } = facts.check(file);
  if (errors.length > 0) return { path, hash, kind: 'invalid', messages: errors };
  const before = facts.before.files.get(path);
  if (before?.origin !== 'source' || file.origin !== 'source' || before.hash === hash) return null;
  const cut = findCut(before.content, file.content, chainPathOf(path)?.kind !== 'template');
  if (cut === null) return null;
  const at = `${path}:${cut.line}`;
  if (cut.kind === 'cut') {
    const what = file.content.length === 0 ? 'is empty' : 'ends in the middle of this line';
    const message = `${at}: the file ${what} and looks half written; if it is complete, end it with a line break`;
    return { path, hash, kind: 'cut', messages: [message] };
  }
  // The lost lines could be a duty or the quorum rule, on which the running rollout relies.
  const inUse = isDefinition(path) && facts.activeManifests !== null;
  if (!inUse && (facts.requested || facts.now - sinceOf(file, facts) >= SETTLE_MS)) return null;
  const message = `${at}: the file now ends here and may be half written; if it is complete, add a comment line at its end`;
  return { path, hash, kind: 'shortened', messages: [message] };
}

/** The files that the source lacks although the chain's nodes, its rollout or a manifest need them. */
function missingFiles({ chain, before, check, hasNodes, activeManifests }: LoadFacts, found: FilesByPath): Finding[] {
  const gone = [...before.files.values()]
    .filter(({ path, origin, hash }) => {
      const now = found.get(path);
      return origin === 'source' && now?.origin !== 'source' && now?.hash !== hash;
    })
    .map(({ path }) => path);
  const chainIsMissing = hasNodes && gone.includes(profilePath(chain));
  const isNeeded = (path: string): boolean =>
    chainIsMissing || (isDefinition(path) ? hasNodes : (activeManifests?.includes(path) ?? false));
  const messages = new Map(gone.filter(isNeeded).map((path) => [path, `${path}: the file is missing`]));
  for (const file of found.values()) {
    for (const path of check(file).templates) {
      if (!found.has(path)) messages.set(path, `${path}: the file is missing, but ${file.path} names it`);
    }
  }
  return [...messages].map(([path, message]) => ({ path, kind: 'missing', messages: [message], hash: null }));
}
