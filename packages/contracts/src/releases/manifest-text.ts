import type { ReleaseFile } from '@hoodcloud/domain/release/target-artifact';
import { oneLine } from '@hoodcloud/domain/text/printable';
import type { DraftFile } from '@hoodcloud/domain/upcoming/upgrade-announcement';
import { stringify } from 'yaml';

/** The `artifacts` of a manifest. */
export function artifactsField(artifacts: readonly DraftFile[]): Record<string, object> {
  const fieldsOf = ({ url, checksum, signature, member }: Omit<DraftFile, 'platform'> | ReleaseFile) => ({
    url,
    checksum,
    signature: signature ?? undefined,
    member: member ?? undefined,
  });
  return Object.fromEntries(
    artifacts.map((one) => {
      const files = one.files?.length ? one.files.map((file) => ({ path: file.path, ...fieldsOf(file) })) : undefined;
      return [one.platform, { ...fieldsOf(one), files }];
    }),
  );
}

/** An `upgrade_id` made of names that may contain anything. */
export function upgradeIdFrom(names: readonly (string | null)[], maxLength = 100): string {
  const joined = names.filter((name) => name !== null).join('-');
  return joined
    .replace(/[^A-Za-z0-9._-]+/g, '-')
    .replace(/^[._-]+/, '')
    .slice(0, maxLength);
}

/** A manifest below its comments. It has no time or user name, so that writing it again gives the same bytes. */
export function manifestText(comments: readonly string[], fields: object): string {
  const yaml = stringify(fields, { lineWidth: 0, aliasDuplicateObjects: false });
  return `${comments.map((line) => `# ${oneLine(line)}\n`).join('')}${yaml}`;
}
