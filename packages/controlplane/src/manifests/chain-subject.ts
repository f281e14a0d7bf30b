import { createHash } from 'node:crypto';

/** The subject of an event about a chain. Subjects have UUIDs, so a version 8 UUID is derived from the name. */
export function chainSubject(chain: string): { readonly subjectType: 'chain'; readonly subjectId: string } {
  const hex = createHash('sha256').update(chain).digest('hex');
  const subjectId = hex.replace(/^(.{8})(.{4})(.{3})(.{3})(.{12}).*/, '$1-$2-8$3-8$4-$5');
  return { subjectType: 'chain', subjectId };
}
