import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import type { RecordedAnnouncement } from '@hoodcloud/domain/upcoming/upgrade-announcement';
import type { Db } from '../../db/database.ts';
import type { ChainFiles } from '../../manifests/chain-files.ts';
import { signaturesOf } from '../../manifests/chain-start.ts';
import { readAnnouncements } from '../../upcoming/store/announcements.ts';
import type { Completion } from './complete-draft.ts';

export interface CompletionFacts extends Pick<Completion, 'binary' | 'preset' | 'signers'> {
  /** The upgrade's announcements that name files and are not cancelled. */
  readonly announcements: readonly RecordedAnnouncement[];
}

/** What completing the drafts of an upcoming upgrade needs to know. */
export async function completionFacts(db: Db, chains: ChainFiles, view: UpcomingUpgradeView): Promise<CompletionFacts> {
  const { chain_profile_id: chain, binary_name: binary } = view;
  const { profile } = await chains.profile(chain);
  const isMember = ({ source, key }: RecordedAnnouncement): boolean =>
    view.announcements.some((one) => one.source === source && one.key === key);
  const { required, publicKeys, threshold } = signaturesOf(await chains.runtime(chain), binary);
  const all = await readAnnouncements(db, chain);
  return {
    binary,
    preset: profile.binaries.find(({ name }) => name === binary)?.releases ?? {},
    signers: required ? { by: "the chain's runtime.yaml", texts: publicKeys, threshold } : undefined,
    announcements: all.filter((one) => isMember(one) && one.status !== 'cancelled' && one.draft?.files.length),
  };
}
