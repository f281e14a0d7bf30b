import { isImageKey } from '@hoodcloud/domain/release/artifact-kind';
import { plainPath } from '@hoodcloud/domain/release/plain-path';
import type { ReleaseLayout } from '@hoodcloud/domain/release/target-artifact';
import type { z } from 'zod';
import { filesWithoutArchive, NO_ARCHIVE, type releaseFilesSchema } from './manifest-artifacts.ts';

type Files = z.infer<typeof releaseFilesSchema>;

/** A field of a manifest that contradicts another. */
export interface ManifestConflict {
  readonly path: (string | number)[];
  readonly message: string;
}

interface ReleaseFields {
  readonly layout?: ReleaseLayout | undefined;
  readonly link?: 'follow' | 'replace' | undefined;
  readonly target_member?: string | undefined;
  readonly target_files?: Files | undefined;
  readonly artifacts?: Record<string, { member?: string | undefined; files?: Files | undefined }> | undefined;
}

/** Checks that the layout, the members and the further files fit together. */
export function releaseConflicts(manifest: ReleaseFields): ManifestConflict[] {
  const { layout, link, artifacts, target_member, target_files } = manifest;
  const found: ManifestConflict[] = filesWithoutArchive(target_member, target_files).map((index) => ({
    path: ['target_files', index, 'url'],
    message: NO_ARCHIVE,
  }));
  if (layout === 'package' && link === 'replace') {
    found.push({ path: ['link'], message: 'cannot be "replace" for a package, which decides where its files go' });
  }
  const all = artifacts
    ? Object.entries(artifacts)
        .filter(([name]) => !isImageKey(name))
        .map(([name, one]) => ({ ...one, at: (field: string) => ['artifacts', name, field] }))
    : [{ member: target_member, files: target_files, at: (field: string) => [`target_${field}`] }];
  for (const { member, files, at } of all) {
    if (layout === 'directory' && member === undefined) {
      const message = 'is missing: with "layout: directory", name the program in the archive that the service starts';
      found.push({ path: at('member'), message });
    }
    if (files !== undefined && layout !== undefined && layout !== 'file') {
      found.push({
        path: at('files'),
        message: `cannot be combined with "layout: ${layout}", which installs every file`,
      });
    }
  }
  return found;
}

interface ConfigFields {
  readonly config_changes: readonly { readonly path: string }[];
  readonly config_edits?: readonly { readonly path: string }[] | undefined;
  readonly fork?: { readonly halt_config?: { readonly path: string } | undefined } | undefined;
}

/** A rendered file would discard the edits, so a file is changed in only one of the two ways. */
export function configConflicts({ config_changes, config_edits = [], fork }: ConfigFields): ManifestConflict[] {
  const rendered = new Set(config_changes.map(({ path }) => plainPath(path)));
  const edited = [
    ...config_edits.map(({ path }, index) => ({ file: path, path: ['config_edits', index, 'path'] })),
    ...(fork?.halt_config ? [{ file: fork.halt_config.path, path: ['fork', 'halt_config', 'path'] }] : []),
  ];
  const message = 'is also in config_changes: a file is either rendered whole or edited by key';
  return edited.filter(({ file }) => rendered.has(plainPath(file))).map(({ path }) => ({ path, message }));
}
