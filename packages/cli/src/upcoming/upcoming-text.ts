import { FORK_GAP_WORDS } from '@hoodcloud/contracts/http/timed-fork-text';
import type { UpcomingUpgradeView, UpgradeSourceView } from '@hoodcloud/contracts/http/upcoming';
import { listedManifests } from '@hoodcloud/contracts/http/upcoming-manifests';
import { ANY_NODE_TYPE, hasNodeType, nodeTypesOf, nodeTypesText } from '@hoodcloud/domain/node/node-types';
import { oneLine, oneLineIn, printable } from '@hoodcloud/domain/text/printable';
import { renderAge, renderDuration } from '@hoodcloud/domain/time/duration-text';
import { isClosed, upcomingStateText } from '@hoodcloud/domain/upcoming/upcoming-state';
import { renderPairs, renderTable } from '../output/table.ts';

/** A proposal chooses the name, and a long one would push every row's other columns off the screen. */
const NAME_WIDTH = 32;

export function renderUpgrades(upgrades: readonly UpcomingUpgradeView[], now: Date): string {
  const rows = upgrades.map((upgrade) => [
    upgrade.id.slice(0, 8),
    upgrade.chain_profile_id,
    clipped(upgrade.name),
    stateOf(upgrade),
    upgrade.height,
    upgrade.expected_at,
    upgrade.expected_at && fromNow(upgrade.expected_at, now),
    readinessOf(upgrade),
  ]);
  return renderTable(['id', 'chain', 'upgrade', 'state', 'height', 'expected', 'due', 'readiness'], rows);
}

export function renderUpgrade(given: UpcomingUpgradeView, now: Date): string {
  const upgrade = oneLineIn(given);
  const at = (time: string | null) => (time === null ? undefined : `${time} (${fromNow(time, now)})`);
  const lines = (all: readonly string[]) => (all.length === 0 ? undefined : all.join('\n'));
  const { draft, problems, rollouts, announcements, timed_fork: fork } = upgrade;
  const manifests = listedManifests(upgrade);
  const unready = (fork?.not_ready ?? []).map(({ node_name, status, reason }) =>
    status === 'unknown' ? `${node_name}: ${FORK_GAP_WORDS[status]}; ${reason}` : `${node_name}: ${reason}`,
  );
  const pairs = renderPairs([
    ['Upgrade', upgrade.name],
    ['ID', `${upgrade.id} (revision ${upgrade.revision})`],
    ['Title', upgrade.title ?? undefined],
    ['Chain', upgrade.chain_profile_id],
    [
      fork ? 'Kind' : 'Component',
      fork
        ? 'fork by time'
        : [upgrade.binary_name, upgrade.version, upgrade.prerelease && '(pre-release)'].filter(Boolean).join(' '),
    ],
    ['State', stateOf(upgrade) + stateNote(upgrade)],
    ['Readiness', upgrade.readiness],
    ['Not ready', lines(unready)],
    ['Automatic', upgrade.automatic ? `${upgrade.automatic.policy}: ${upgrade.automatic.reason.sentence}` : undefined],
    ['Height', heightOf(upgrade)],
    ['Expected', at(upgrade.expected_at)],
    ['Vote ends', at(upgrade.voting_ends_at)],
    ['Released', at(upgrade.released_at)],
    ['Sources', lines(announcements.map(({ source, key, status }) => `${source} ${key}: ${status}`))],
    ['Link', upgrade.link ?? undefined],
    ['Draft', draft === null ? undefined : lines(draftLines(draft))],
    ['Problems', lines(problems.map(({ message, stops }) => `${stops ? 'error' : 'warning'}: ${message}`))],
    [
      'Manifests',
      lines(manifests.map((one) => `${one.upgrade_id} for ${nodeTypesText(one)}${one.adopted ? ' (adopted)' : ''}`)),
    ],
    ['Rollouts', lines(rollouts.map((one) => `${one.id} for ${nodeTypesText(one)}: ${one.status}`))],
  ]);
  // Quoted, so that no line of the notes can pass for one of ours.
  const notes = given.notes === null ? '' : `\nNotes:\n${printable(given.notes).trimEnd().replace(/^/gm, '  | ')}\n`;
  return pairs + notes;
}

/** The command that brings the upgrade closer to being ready; null if there is nothing to do. */
export function nextCommand(upgrade: UpcomingUpgradeView): string | null {
  const { chain_profile_id: chain, state, prepared, draft, rollouts } = upgrade;
  const id = upgrade.id.slice(0, 8);
  if (prepared || isClosed(state) || state === 'proposed') return null;
  if (upgrade.timed_fork) {
    const needsRelease = upgrade.timed_fork.not_ready.some(({ status }) => status !== 'unknown');
    return needsRelease ? `hoodctl upgrade ${chain} VERSION, with a release that knows the fork` : null;
  }
  const live = rollouts.filter(({ status }) => status !== 'canceled' && status !== 'failed');
  const isCovered = (type: string): boolean => live.some((rollout) => hasNodeType(nodeTypesOf(rollout), type));
  const uncovered = listedManifests(upgrade).find(({ node_types }) => !node_types.every(isCovered));
  // Only a plain ID is offered for copying into a shell.
  if (uncovered && /^[\w.+-]+$/.test(uncovered.upgrade_id)) {
    const types = uncovered.node_types.filter((type) => !isCovered(type));
    const isWhole = types.length === uncovered.node_types.length && (types.length > 1 || types[0] === ANY_NODE_TYPE);
    return `hoodctl rollout plan --chain ${chain}${isWhole ? '' : ` --type ${types.join(',')}`} --upgrade ${uncovered.upgrade_id}`;
  }
  const rollout = live.at(-1);
  if (rollout) return `hoodctl rollout status ${rollout.id}`;
  const isUnread = upgrade.problems.some(({ code }) => code === 'archive_member_missing');
  if (draft?.files.some(({ checksum }) => checksum === null || isUnread)) return `hoodctl upcoming accept-hash ${id}`;
  return draft?.usable ? `hoodctl upcoming adopt ${id}` : armCommand(upgrade);
}

export function renderSources(sources: readonly UpgradeSourceView[], now: Date): string {
  const rows = sources.map((source) => [
    source.chain_profile_id,
    source.source,
    source.binary_name,
    source.failing_since === null
      ? 'ok'
      : `failing for ${renderDuration(now.getTime() - Date.parse(source.failing_since))}`,
    source.last_success_at === null ? 'never' : renderAge(source.last_success_at, now),
    source.error ?? source.warning ?? null,
  ]);
  return renderTable(['chain', 'source', 'component', 'status', 'last success', 'error'], rows);
}

const PROOFS = { signed_release: 'signed by a pinned key', governance_plan: "the chain's plan names its checksums" };

function draftLines({
  source,
  files,
  signed,
  changed,
  verified_by = [],
}: NonNullable<UpcomingUpgradeView['draft']>): string[] {
  return [
    `from ${source}, ${signed ? 'signed' : 'not signed'}${changed ? '; a file was replaced after it was first seen' : ''}`,
    ...verified_by.map((proof) => `verified: ${PROOFS[proof]}`),
    ...files.flatMap(({ platform, url, checksum, accepted_by }) => [
      `${platform}: ${url}`,
      `  ${checksum ?? 'no checksum'}${accepted_by === null ? '' : `, accepted by ${accepted_by}`}`,
    ]),
  ];
}

function stateOf({ state, cancel_cause }: UpcomingUpgradeView): string {
  return cancel_cause === null ? state : `${upcomingStateText(state)} (${cancel_cause})`;
}

function stateNote({ state, dismissed_by }: UpcomingUpgradeView): string {
  if (dismissed_by !== null) return ` by ${dismissed_by}`;
  return state === 'needs_binary' ? ' (no release is known for it yet)' : '';
}

function readinessOf({ state, readiness, version }: UpcomingUpgradeView): string {
  return state === 'staged' && version !== null ? `${readiness} (${clipped(version)})` : readiness;
}

/** A proposal chooses the plan's name, so only a plain one is offered for copying into a shell. */
function armCommand({ chain_profile_id: chain, plan, height }: UpcomingUpgradeView): string {
  const name = /^\w[\w .+-]{0,99}$/.test(plan ?? '') ? `"${plan}"` : 'NAME';
  const fork = plan !== null ? ` --fork-plan ${name}` : height !== null ? ` --halt-height ${height}` : '';
  return `hoodctl upgrade ${chain} VERSION${fork} --file PATH   (or --github or --url instead of --file, and --image for containers)`;
}

function heightOf({ height, current_height: current }: UpcomingUpgradeView): string | undefined {
  if (height === null) return undefined;
  return current === null || current >= height ? String(height) : `${height} (the chain is at ${current})`;
}

function fromNow(time: string, now: Date): string {
  const left = Date.parse(time) - now.getTime();
  return left < 0 ? renderAge(time, now) : `in ${renderDuration(left)}`;
}

function clipped(text: string): string {
  const characters = [...oneLine(text)];
  return characters.length <= NAME_WIDTH ? text : `${characters.slice(0, NAME_WIDTH - 1).join('')}…`;
}
