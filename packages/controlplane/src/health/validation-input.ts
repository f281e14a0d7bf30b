import type { UpgradeKind } from '@hoodcloud/domain/health/health-input';
import { DEFAULT_HEALTH_POLICY, type HealthInput, type HealthPolicy } from '@hoodcloud/domain/health/health-input';
import { SENTRY } from '@hoodcloud/domain/node/node-types';
import { AGENT_BINARY_NAME } from '@hoodcloud/domain/release/agent-binary';
import type { KnownChain } from './chain-evaluators.ts';
import { rulesOf } from './chain-health.ts';
import { maxBlockIntervalMs } from './heartbeat-ingest.ts';
import type { OpenValidation } from './open-validations.ts';

/** The default health policy with the chain's settings applied. */
function policyOf(validation: OpenValidation, chain: KnownChain | null): HealthPolicy {
  const { binaryName } = validation;
  const base = {
    ...DEFAULT_HEALTH_POLICY,
    waitMs: validation.healthWaitMs,
    kind: kindOf(validation),
    resyncs: validation.resync,
    isRollback: validation.direction === 'rollback',
    isSentry: validation.nodeType === SENTRY && binaryName !== AGENT_BINARY_NAME,
    expectsSigning: validation.nodeType === 'validator' && binaryName !== AGENT_BINARY_NAME,
  };
  if (!chain) return base;
  const { health } = chain;
  const rules = rulesOf(health, binaryName);
  return {
    ...base,
    minStableMs: health.stable_seconds * 1000,
    maxRestarts: health.max_restarts,
    checksApplication: true,
    checksSync: true,
    checksReady: rules.ready_expression !== undefined,
    checksHeight: Boolean(rules.height_metric),
    catchUpMs: health.catch_up_timeout_seconds === undefined ? base.catchUpMs : health.catch_up_timeout_seconds * 1000,
    toleratesDegraded: health.tolerate_degraded ?? false,
    startupTimeoutMs: health.startup_timeout_seconds === undefined ? null : health.startup_timeout_seconds * 1000,
  };
}

/**
 * A node crosses a fork when it had halted for one, whatever its rollout says, or when all nodes switch at one height.
 */
export function kindOf(validation: OpenValidation): UpgradeKind {
  const { direction, migrationType, activation, startAtHeight, strategy, baseline } = validation;
  if (direction === 'rollback') return migrationType === 'none' ? 'none' : 'compatible';
  const atFork = baseline.haltHeight !== undefined || (startAtHeight !== null && strategy === 'all_at_once');
  return activation !== 'rollout' || atFork ? 'fork' : migrationType;
}

export function inputOf(
  validation: OpenValidation,
  chain: KnownChain | null,
  shared: Required<Pick<HealthInput, 'now' | 'peers' | 'silenceCountsFrom'>> & Pick<HealthInput, 'bystanders'>,
): HealthInput {
  return {
    ...shared,
    commandEndedAt: validation.since,
    downtimeMs: validation.downtimeMs ?? null,
    sessionId: validation.sessionId,
    unreadable: validation.unreadable ?? null,
    reconnectedAt: validation.reconnectedAt ?? null,
    expectedSha256: validation.expectedChecksum || null,
    nodeState: validation.nodeState,
    restartsAtStart: validation.restartsAtStart,
    readings: validation.readings,
    // The agent's own upgrade does not restart the validator, and an older agent could not report a signature.
    baseline:
      validation.binaryName === AGENT_BINARY_NAME ? { ...validation.baseline, signing: null } : validation.baseline,
    chain: {
      chainProfileId: validation.chainProfileId,
      bestHeight: validation.bestHeight,
      heightGrewAt: validation.heightGrewAt,
      blockIntervalMs: validation.blockIntervalMs,
      maxBlockIntervalMs: maxBlockIntervalMs(chain),
    },
    policy: policyOf(validation, chain),
  };
}
