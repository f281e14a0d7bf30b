import { bareSha256, isPrefixedSha256, isSha256 } from '../../release/checksum.ts';
import { namedBatchText, type Ramp } from '../batching/batch-order.ts';
import {
  type RolloutRuleInput,
  type RuledArtifact,
  requiredKind,
  type Violation,
  violation,
} from './rollout-rule-input.ts';

const wrong = (code: string, field: string, message: string) => violation('range', code, field, message);

const checksumField = ({ field }: RuledArtifact) => (field === null ? 'target_binary_checksum' : `${field}.checksum`);
const urlField = ({ field }: RuledArtifact) => (field === null ? 'target_binary_url' : `${field}.url`);

export type { RolloutRuleInput, RuleId, Violation } from './rollout-rule-input.ts';

/** The rules of one rollout, in the specification's order; those of a group are in `group-rules.ts`. */
const RULES = [
  checksumGiven,
  imageChecksumPrefixed,
  imagePinned,
  versionChanges,
  chainIsFree,
  manifestHashed,
  breakingIsGuarded,
  numbersMakeSense,
  orderMakesSense,
];

/** Every rule that the rollout breaks, in the order of the rules; empty when it may be created. */
export function checkRolloutRules(input: RolloutRuleInput): Violation[] {
  return RULES.flatMap((rule) => rule(input));
}

/** Rule 1: a valid checksum is given. */
export function checksumGiven({ artifacts, artifactKind }: RolloutRuleInput): Violation[] {
  return artifacts.flatMap((artifact) => {
    const { checksum } = artifact;
    const field = checksumField(artifact);
    if (checksum.trim() === '') {
      return [violation(1, 'checksum_missing', field, 'The checksum is empty: give the SHA-256 of the artifact.')];
    }
    // Only rule 2 checks an image's checksum, so that one mistake is reported once.
    if (requiredKind(artifact, artifactKind) === 'image' || isSha256(checksum)) return [];
    const message = `"${checksum}" is not a SHA-256 checksum: give 64 hex digits, with or without the prefix "sha256:".`;
    return [violation(1, 'checksum_malformed', field, message)];
  });
}

/** Rule 2: the checksum of an image is a digest with its prefix. */
export function imageChecksumPrefixed({ artifacts, artifactKind }: RolloutRuleInput): Violation[] {
  return artifacts
    .filter((artifact) => requiredKind(artifact, artifactKind) === 'image')
    .filter(({ checksum }) => checksum.trim() !== '' && !isPrefixedSha256(checksum))
    .map((artifact) => {
      const message = `"${artifact.checksum}" is not an image digest: give "sha256:" and 64 hex digits.`;
      return violation(2, 'image_checksum_unprefixed', checksumField(artifact), message);
    });
}

/** Rule 3: an image is pinned by a digest that matches the checksum, because a tag can move. */
export function imagePinned({
  artifacts,
  artifactKind,
}: Pick<RolloutRuleInput, 'artifacts' | 'artifactKind'>): Violation[] {
  return artifacts.flatMap((artifact) => {
    if (requiredKind(artifact, artifactKind) !== 'image') return [];
    const { url, checksum } = artifact;
    const field = urlField(artifact);
    const pinned = /@(sha256:[^@]*)$/.exec(url)?.[1];
    if (pinned === undefined || !isPrefixedSha256(pinned)) {
      const message = `"${url}" is not pinned: name the image as name@sha256:<64 hex digits>; a tag can change.`;
      return [violation(3, 'image_not_pinned', field, message)];
    }
    if (!isPrefixedSha256(checksum) || bareSha256(pinned) === bareSha256(checksum)) return [];
    const message = `The image is pinned to ${pinned}, but the checksum says ${checksum}: they must be the same.`;
    return [violation(3, 'image_digest_mismatch', field, message)];
  });
}

function wholeNumber(field: string, value: number | null, least: number): Violation[] {
  if (value === null || (Number.isInteger(value) && value >= least)) return [];
  const message = `${field} is ${value}: it must be a whole number of at least ${least}.`;
  return [wrong(`${field}_out_of_range`, field, message)];
}

/** Checks each number on its own. */
function single(input: RolloutRuleInput): Violation[] {
  const { failureThreshold: threshold, healthWaitMs } = input;
  const found = [
    ...wholeNumber('batch_size', input.batchSize, 1),
    ...wholeNumber('max_failures', input.maxFailures, 0),
    ...wholeNumber('min_attempted', input.minAttempted, 1),
    ...wholeNumber('max_in_flight', input.maxInFlight, 1),
  ];
  if (!(threshold >= 0 && threshold <= 1)) {
    const message = `failure_threshold is ${threshold}: it must be a fraction of the attempted nodes, from 0 to 1.`;
    found.push(wrong('failure_threshold_out_of_range', 'failure_threshold', message));
  }
  if (!Number.isFinite(healthWaitMs) || healthWaitMs < 0) {
    const message = 'health_wait_duration must be zero or more.';
    found.push(wrong('health_wait_duration_out_of_range', 'health_wait_duration', message));
  }
  return found;
}

function canarySize({ strategy, canarySize: given, eligibleNodes, order }: RolloutRuleInput): Violation[] {
  if (strategy !== 'canary') return [];
  const size = order.canary_node_ids ? new Set(order.canary_node_ids).size : given;
  const field = order.canary_node_ids ? 'canary_node_ids' : 'canary_size';
  if (size === null) {
    const message = 'The canary strategy needs canary_size: how many nodes go first.';
    return [wrong('canary_size_missing', 'canary_size', message)];
  }
  const alone = wholeNumber('canary_size', size, 1);
  if (alone.length > 0 || eligibleNodes === null || eligibleNodes === 0 || size < eligibleNodes) return alone;
  const message = `${field} is ${size} of ${eligibleNodes} eligible nodes: at least one node must not be a canary.`;
  return [wrong('canary_size_covers_all', field, message)];
}

function minAttempted({ minAttempted: least, eligibleNodes }: RolloutRuleInput): Violation[] {
  if (eligibleNodes === null || eligibleNodes === 0 || least <= eligibleNodes) return [];
  const message = `min_attempted is ${least} of ${eligibleNodes} eligible nodes: the failure threshold would never apply.`;
  return [wrong('min_attempted_never_reached', 'min_attempted', message)];
}

/** Rejects numbers that are invalid alone or in combination, so that no rollout gets stuck later without an error. */
function numbersMakeSense(input: RolloutRuleInput): Violation[] {
  return [...single(input), ...canarySize(input), ...minAttempted(input)];
}

/** Rule 4: the version changes, or at least one config file does, so that config-only rollouts are allowed. */
function versionChanges({ sourceVersion, targetVersion, configChangeCount }: RolloutRuleInput): Violation[] {
  if (sourceVersion !== targetVersion || configChangeCount > 0) return [];
  const message = `The target version ${targetVersion} is the source version and there are no config changes: nothing to do.`;
  return [violation(4, 'same_version', 'target_version', message)];
}

/** Rule 5: one active rollout or group per chain. The database's unique index settles concurrent requests. */
function chainIsFree({ activeRolloutId, isFork }: RolloutRuleInput): Violation[] {
  if (activeRolloutId === null) return [];
  const unarmed = isFork ? ' This command has armed no node, so repeat it in time for the fork.' : '';
  const message = `Rollout ${activeRolloutId} is active on this chain: wait for it to finish, or cancel it.${unarmed}`;
  return [violation(5, 'active_rollout', 'chain_profile_id', message)];
}

/** Rule 6: the manifest's content hash is stored. */
function manifestHashed({ manifestContentHash }: RolloutRuleInput): Violation[] {
  const field = 'manifest_content_hash';
  if (manifestContentHash === null || manifestContentHash.trim() === '') {
    const message = 'The manifest content hash is missing: give upgrade_id, or the hash of the manifest you used.';
    return [violation(6, 'manifest_hash_missing', field, message)];
  }
  if (isPrefixedSha256(manifestContentHash)) return [];
  const message = `"${manifestContentHash}" is not a content hash: give "sha256:" and 64 hex digits.`;
  return [violation(6, 'manifest_hash_malformed', field, message)];
}

/** Rule 7: what a breaking migration requires, with one violation per missing item. A fork cannot have a canary. */
function breakingIsGuarded(input: RolloutRuleInput): Violation[] {
  if (input.migrationType !== 'breaking') return [];
  const found: Violation[] = [];
  if ((input.recoveryPlan ?? '').trim() === '') {
    const message =
      'A breaking migration needs a recovery_plan: its rollback may leave nodes that cannot read their state.';
    found.push(violation(7, 'recovery_plan_missing', 'recovery_plan', message));
  }
  if (input.strategy !== 'canary' && !input.isFork) {
    const message = `A breaking migration needs the canary strategy, not ${input.strategy}, unless its manifest declares a fork.`;
    found.push(violation(7, 'canary_required', 'strategy', message));
  }
  if (!input.acknowledgeStateRisk) {
    const message = 'A breaking migration needs acknowledge_state_risk: true.';
    found.push(violation(7, 'state_risk_not_acknowledged', 'acknowledge_state_risk', message));
  }
  return found;
}

function canaries({ strategy, order, canarySize }: RolloutRuleInput): Violation[] {
  const { canary_node_ids: ids, canary_selector: selector } = order;
  const given = [...(ids ? ['canary_node_ids'] : []), ...(selector ? ['canary_selector'] : [])];
  if (strategy !== 'canary') {
    return given.map((field) =>
      wrong('canary_order_without_canaries', field, `${field} is for the canary strategy, not for ${strategy}.`),
    );
  }
  if (ids && selector) {
    const message = 'canary_node_ids cannot be combined with canary_selector: remove one of them.';
    return [wrong('canaries_given_twice', 'canary_selector', message)];
  }
  if (!ids || canarySize === null || canarySize === 1 || canarySize === new Set(ids).size) return [];
  const message = `canary_size is ${canarySize} but canary_node_ids lists ${new Set(ids).size}: remove canary_size.`;
  return [wrong('canary_size_beside_ids', 'canary_size', message)];
}

function batches({ strategy, order: { batches } }: RolloutRuleInput): Violation[] {
  if (batches === undefined) return [];
  if (strategy === 'all_at_once') {
    return [wrong('batches_without_order', 'batches', 'all_at_once has one batch: remove batches.')];
  }
  return batches.flatMap((batch, position) => {
    const field = `batches.${position}`;
    if (batch.count !== undefined && batch.percent !== undefined) {
      return [wrong('batch_size_given_twice', `${field}.percent`, `${field} has both count and percent: remove one.`)];
    }
    const same = batches.findIndex((other) => namedBatchText(other) === namedBatchText(batch));
    const all = batch.count === undefined && batch.percent === undefined;
    if (!all || same === position) return [];
    return [wrong('batch_named_twice', field, `${field} selects the same nodes as batches.${same}: remove it.`)];
  });
}

function rampField({ start, factor, max }: Ramp): Violation[] {
  const found: Violation[] = [];
  if (!Number.isInteger(start) || start < 1) {
    found.push(
      wrong('ramp_out_of_range', 'ramp.start', `ramp.start is ${start}: it must be a whole number of at least 1.`),
    );
  }
  if (!(factor > 1 && factor <= 100)) {
    found.push(
      wrong('ramp_out_of_range', 'ramp.factor', `ramp.factor is ${factor}: it must be more than 1 and at most 100.`),
    );
  }
  if (max !== undefined && (!Number.isInteger(max) || max < start)) {
    found.push(
      wrong('ramp_out_of_range', 'ramp.max', `ramp.max is ${max}: it must be a whole number of at least ramp.start.`),
    );
  }
  return found;
}

function ramp({ strategy, batchSize, order: { ramp } }: RolloutRuleInput): Violation[] {
  if (ramp === undefined) return [];
  if (strategy === 'all_at_once') {
    return [wrong('ramp_without_order', 'ramp', 'all_at_once has one batch: remove ramp.')];
  }
  if (batchSize !== 1) {
    const message = `batch_size is ${batchSize}, but ramp also sets the batch sizes: remove one of them.`;
    return [wrong('ramp_beside_batch_size', 'ramp', message)];
  }
  return rampField(ramp);
}

/** Conflicting ordering options, each reported on the field at fault. */
function orderMakesSense(input: RolloutRuleInput): Violation[] {
  return [...canaries(input), ...batches(input), ...ramp(input)];
}
