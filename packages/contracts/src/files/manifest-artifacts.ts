import { bareSha256 } from '@hoodcloud/domain/release/checksum';
import { plainPath } from '@hoodcloud/domain/release/plain-path';
import { MAX_RELEASE_FILES } from '@hoodcloud/domain/release/target-artifact';
import { z } from 'zod';
import { artifactSignatureSchema } from './signatures.ts';

/** A SHA-256 as release pages print it, in either case and with or without the prefix. It reads as `sha256:<hex>`. */
export const checksumSchema = z
  .string()
  .regex(/^(sha256:)?[0-9a-fA-F]{64}$/, 'must be "sha256:" and 64 hex digits; get it with sha256sum')
  .overwrite((checksum) => `sha256:${bareSha256(checksum)}`);

/** The path of a file inside an archive. It is relative and cannot lead outside the archive. */
export const archiveMemberSchema = z
  .string()
  .min(1)
  .max(500)
  .refine(
    isInsideArchive,
    'must be the name of a file inside the archive: no leading or trailing "/", no "..", no "\\"',
  );

function isInsideArchive(member: string): boolean {
  return !/[\\\0]/.test(member) && member.split('/').every((part) => part !== '' && part !== '.' && part !== '..');
}

/** A file of a release other than its binary. */
const releaseFileSchema = z
  .strictObject({
    path: z
      .string()
      .min(1)
      .max(500)
      .refine(isFilePath, 'must be the path of a file, such as worker or ../lib/libvm.so')
      .describe(
        "Where the file is installed, relative to the binary's directory, such as `worker` or " +
          "`../lib/libvm.so`. An absolute path must be listed in the host's `release_files`.",
      ),
    url: z
      .string()
      .min(1)
      .max(2000)
      .optional()
      .describe("Download URL of the file, or of an archive that contains it. Omit if it is in the binary's archive."),
    checksum: checksumSchema.optional().describe('Checksum of the download, as `sha256:<hex>`. Required with `url`.'),
    member: archiveMemberSchema
      .optional()
      .describe('Path of the file inside the archive. Omit if the download is the file itself.'),
    signature: artifactSignatureSchema
      .optional()
      .describe('A detached signature of the download at `url`. Omit if it is not signed.'),
  })
  .superRefine((file, context) => {
    const refuse = (field: string, message: string) => context.addIssue({ code: 'custom', path: [field], message });
    if (file.url !== undefined) {
      if (file.checksum === undefined) refuse('checksum', 'is missing: every download needs one');
      return;
    }
    if (file.member === undefined)
      refuse('url', "is missing: give url and checksum, or a member of the binary's archive");
    for (const field of ['checksum', 'signature'] as const) {
      if (file[field] !== undefined) refuse(field, 'belongs to a download, and this file has no url');
    }
  });

function isFilePath(path: string): boolean {
  return !/[\\\0]/.test(path) && !['', '.', '..'].includes(path.split('/').at(-1) ?? '');
}

/** The files that are replaced together with the binary. */
export const releaseFilesSchema = z
  .array(releaseFileSchema)
  .min(1, 'must list at least one file')
  .max(MAX_RELEASE_FILES)
  .superRefine((files, context) => {
    const paths = files.map(({ path }) => plainPath(path));
    for (const [index, path] of paths.entries()) {
      if (paths.indexOf(path) < index)
        context.addIssue({ code: 'custom', path: [index, 'path'], message: 'is listed twice' });
    }
  });

export const NO_ARCHIVE = 'is missing: the binary is not a member of an archive that could contain this file';

/** The positions of the files that are to come from the binary's archive although it has none. */
export function filesWithoutArchive(
  member: string | undefined,
  files: z.infer<typeof releaseFilesSchema> = [],
): number[] {
  if (member !== undefined) return [];
  return files.flatMap((file, index) => (file.url === undefined && file.member !== undefined ? [index] : []));
}

/** The artifact that nodes of one platform download. */
export const platformArtifactSchema = z
  .strictObject({
    url: z.string().min(1).max(2000).describe('Download URL of the file or archive, or the image reference.'),
    checksum: checksumSchema.describe('Checksum of the download, or the image digest, as `sha256:<hex>`.'),
    member: archiveMemberSchema
      .optional()
      .describe('Path of the binary inside the archive. Omit if the download is the binary itself.'),
    signature: artifactSignatureSchema
      .optional()
      .describe('A detached signature of the download. Omit if it is not signed.'),
    files: releaseFilesSchema
      .optional()
      .describe('Further files that are replaced together with the binary, in one stop.'),
  })
  .superRefine((artifact, context) => {
    for (const index of filesWithoutArchive(artifact.member, artifact.files)) {
      context.addIssue({ code: 'custom', path: ['files', index, 'url'], message: NO_ARCHIVE });
    }
  });

/** Artifacts by platform, named as Go does: `linux/amd64`, `linux/arm64`. */
export const platformArtifactsSchema = z
  .record(
    z.string().regex(/^[a-z0-9]{1,20}\/[a-z0-9]{1,20}$/, 'must be a platform such as linux/amd64'),
    platformArtifactSchema,
  )
  .refine((artifacts) => Object.keys(artifacts).length > 0, 'must list at least one platform');
