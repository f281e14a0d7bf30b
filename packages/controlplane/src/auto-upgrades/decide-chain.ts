import { changesOf } from '@hoodcloud/contracts/files/manifest-changes';
import { forkOf } from '@hoodcloud/contracts/files/manifest-fork';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import type {
  AutomaticFacts,
  DraftFacts,
  NodeTypeFacts,
  OwnManifest,
} from '@hoodcloud/domain/automatic/automatic-facts';
import { type AutomaticDecision, coversComponent, decideAutomatic } from '@hoodcloud/domain/automatic/decide-automatic';
import { forkAheadOf } from '@hoodcloud/domain/automatic/fork-signs';
import { medianOf } from '@hoodcloud/domain/health/agreement';
import { compareVersions } from '@hoodcloud/domain/release/find/compare-versions';
import type { FleetComponent } from '@hoodcloud/domain/upcoming/calendar-facts';
import type { UpgradeAnnouncement } from '@hoodcloud/domain/upcoming/upgrade-announcement';
import type { Db } from '../db/database.ts';
import type { ChainReaders } from '../manifests/chain-files.ts';
import { signaturesOf } from '../manifests/chain-start.ts';
import { loadArmedRollouts } from '../rollouts/claim/claim-chain.ts';
import { ownerOf } from '../rollouts/store/chain-owner.ts';
import { loadFleet } from '../upcoming/load-calendar-facts.ts';
import { readUpcoming } from '../upcoming/read-upcoming.ts';
import { readAnnouncements } from '../upcoming/store/announcements.ts';
import type { ActingPolicy } from './automatic-policies.ts';
import { loadEarlierRollouts, loadForkSigns, loadPrecedents, wasWithdrawn } from './load-history.ts';
import { withoutOutdatedRelease } from './outdated-release.ts';

export interface DecidedUpgrade {
  readonly upgrade: UpcomingUpgradeView;
  readonly decision: AutomaticDecision<ActingPolicy>;
}

/** What the policies say of each open upgrade of a chain that a source has announced. Forks come first. */
export async function decideChain(
  db: Db,
  files: ChainReaders,
  { chain, policies, now }: { readonly chain: string; readonly policies: readonly ActingPolicy[]; readonly now: Date },
): Promise<DecidedUpgrade[]> {
  const open = await readUpcoming(db, { chain });
  const announcements = await readAnnouncements(db, chain);
  const owner = await ownerOf(db, chain);
  const shared = {
    chain,
    chainOwner: owner && { id: owner.id, ending: await wasWithdrawn(db, owner.id) },
    forkAhead: forkAheadOf(open),
  };
  const runtime = await files.chains.runtime(chain);
  const fleet = await loadFleet(db, chain);
  const decided: DecidedUpgrade[] = [];
  for (const upgrade of open.filter((one) => one.announcements.length > 0)) {
    const covering = policies.filter((policy) => coversComponent(policy, chain, upgrade.binary_name));
    if (covering.length === 0) continue;
    const isRelease = upgrade.height === null;
    const before = covering.flatMap(({ spec }) => spec.releases?.after.map((first) => first.chain) ?? []);
    const scheme = await files.chains.versionScheme(chain, upgrade.binary_name);
    const facts: AutomaticFacts = {
      ...shared,
      ...(owner && (await mayArmBeside(db, upgrade)) && { chainOwner: null }),
      ...announcedFacts(upgrade, announcements),
      verifiesSignatures: signaturesOf(runtime, upgrade.binary_name).required,
      scheme,
      nodeTypes: await nodeTypesOf(fleet, files, upgrade),
      rollouts: await loadEarlierRollouts(db, upgrade),
      forkSigns: isRelease ? await loadForkSigns(db, upgrade, announcements) : [],
      precedents: await loadPrecedents(db, upgrade, isRelease ? before : [], scheme),
    };
    const decision = decideAutomatic(covering, await withoutOutdatedRelease(db, files, upgrade, facts), now.getTime());
    if (decision !== null) decided.push({ upgrade, decision });
  }
  return decided.sort((one, other) => Number(one.upgrade.height === null) - Number(other.upgrade.height === null));
}

/** Whether the chain is taken only by other clients that are armed for the upgrade's height. */
async function mayArmBeside(db: Db, { chain_profile_id, binary_name, height }: UpcomingUpgradeView): Promise<boolean> {
  const armed = height === null ? [] : await loadArmedRollouts(db, chain_profile_id, binary_name);
  return armed.length > 0 && armed.every(({ binary, fork }) => binary !== binary_name && fork.height === height);
}

function announcedFacts(upgrade: UpcomingUpgradeView, all: readonly UpgradeAnnouncement[]) {
  const { binary_name, version, prerelease, plan, height, due_at, released_at, created_at, problems } = upgrade;
  const currentPlan = all.find(
    (one) => one.currentPlan && one.status === 'scheduled' && one.height === height && one.plan === plan,
  );
  return {
    component: binary_name,
    version,
    prerelease,
    plan,
    height,
    hasDeadline: due_at !== null,
    isCurrentPlan: currentPlan !== undefined,
    knownSince: Math.max(Date.parse(created_at), Date.parse(released_at ?? created_at)),
    draft: draftFacts(upgrade),
    manifestMismatch: problems.find(({ code }) => code === 'manifest_mismatch')?.message ?? null,
  };
}

function draftFacts({ draft }: UpcomingUpgradeView): DraftFacts | null {
  if (draft === null) return null;
  const { usable, signed, changed, verified_by: proofs = [] } = draft;
  return {
    usable,
    signed,
    changed,
    verified: proofs.includes('signed_release'),
    namedByPlan: proofs.includes('governance_plan'),
  };
}

function nodeTypesOf(
  fleet: readonly FleetComponent[],
  files: ChainReaders,
  upgrade: UpcomingUpgradeView,
): Promise<NodeTypeFacts[]> {
  const running = fleet.filter(({ binary }) => binary === upgrade.binary_name);
  const factsOf = async (nodeType: string): Promise<NodeTypeFacts> => {
    const nodes = running.filter((node) => node.nodeType === nodeType);
    return {
      nodeType,
      versions: [...new Set(nodes.map(({ version }) => version))].sort(),
      bestHeight: medianOf(nodes.map(({ height }) => height)) ?? 0,
      manifest: await ownManifest(files, upgrade, nodeType),
    };
  };
  return Promise.all([...new Set(running.map(({ nodeType }) => nodeType))].sort().map(factsOf));
}

async function ownManifest(
  { chains, manifests }: ChainReaders,
  upgrade: UpcomingUpgradeView,
  nodeType: string,
): Promise<OwnManifest | null> {
  const written = await Promise.all(
    upgrade.manifests
      .filter(({ node_type, adopted }) => node_type === nodeType && !adopted)
      .map(({ upgrade_id }) => manifests.get(upgrade.chain_profile_id, upgrade_id)),
  );
  const scheme = await chains.versionScheme(upgrade.chain_profile_id, upgrade.binary_name);
  // A fix is a later version. Of two manifests for one version, the one that names the type is the more specific.
  const [chosen] = written.sort(
    ({ manifest: one }, { manifest: other }) =>
      (compareVersions(other.target_version, one.target_version, scheme) ?? 0) ||
      Number(other.node_type === nodeType) - Number(one.node_type === nodeType),
  );
  if (chosen === undefined) return null;
  const { manifest, signedBy } = chosen;
  const { fork, artifacts, target_signature } = manifest;
  const signatures = artifacts ? Object.values(artifacts).map(({ signature }) => signature) : [target_signature];
  return {
    upgradeId: manifest.upgrade_id,
    version: manifest.target_version,
    changes: changesOf(manifest),
    forEveryType: manifest.node_type !== nodeType,
    fork: fork ? forkOf(fork) : null,
    artifactsSigned: signatures.every(Boolean),
    verified: signedBy !== null,
  };
}
