import type { MigrationType } from '../state/rollout-strategy-name.ts';

export const DATA_RISKS = ['none', 'checkpoint', 'unreadable', 'damage'] as const;
export type DataRisk = (typeof DATA_RISKS)[number];

/** Whether a rollback restores the node's checkpoint. With `required`, the agent refuses if the checkpoint is gone. */
export type DataRestore = 'required' | 'if_possible' | 'never';

export interface RollbackRiskFacts {
  readonly migrationType: MigrationType;
  /** The manifest or the preset says that the previous version damages newer data. */
  readonly damagesData: boolean;
  /** They say that it may be unable to open that data. */
  readonly isOneWay: boolean;
  /** Every node of the chain has a checkpoint that this rollback would restore. */
  readonly restoresWholeChain: boolean;
  /** When the checkpoint of this upgrade was taken, in RFC 3339; null if the host has none. */
  readonly checkpointAt: string | null;
  /** The operator wants the data left as it is. */
  readonly keepData: boolean;
  /** The release was installed for a fork at this height; null if it was not. */
  readonly forkHeight: number | null;
}

export interface RollbackRisk {
  readonly risk: DataRisk;
  readonly message: string;
  readonly needsAcknowledgement: boolean;
  /** The agent's instruction, so that it takes no greater risk than this one. */
  readonly restore: DataRestore;
}

/** What a rollback does to one node and its chain data. */
export function rollbackRisk(facts: RollbackRiskFacts): RollbackRisk {
  const ofData = riskToData(facts);
  if (facts.forkHeight === null) return ofData;
  const message = forkRiskText(facts.forkHeight);
  return ofData.risk === 'none'
    ? { ...ofData, risk: 'unreadable', message, needsAcknowledgement: true }
    : { ...ofData, message: `${message} ${ofData.message}`, needsAcknowledgement: true };
}

export function forkRiskText(height: number): string {
  return `A version from before the fork cannot follow the chain past height ${height} with any data, so the node stops working unless the chain has abandoned that fork.`;
}

function riskToData(facts: RollbackRiskFacts): RollbackRisk {
  const { migrationType, damagesData, isOneWay, restoresWholeChain, checkpointAt, keepData } = facts;
  if (checkpointAt !== null && !keepData) {
    const blocks = restoresWholeChain
      ? 'as on every other node of the chain. That can lose the later blocks and halt the chain. Roll out a fixed release instead, or keep the data (--keep-data) if the previous version can read it'
      : 'and later blocks must come from peers';
    return {
      risk: 'checkpoint',
      message: `The data returns to the checkpoint of ${checkpointAt}, ${blocks}. Keys and signing state stay current.`,
      needsAcknowledgement: migrationType === 'breaking' || restoresWholeChain,
      restore: isOneWay ? 'required' : 'if_possible',
    };
  }
  const restore = keepData ? 'never' : 'if_possible';
  if (isOneWay) {
    const effect = damagesData
      ? 'is known to damage the migrated data'
      : 'may not read the migrated data, and may damage it';
    const message = `${keepData ? 'The data is kept' : 'There is no checkpoint'}. The previous version ${effect}.`;
    return { risk: damagesData ? 'damage' : 'unreadable', message, needsAcknowledgement: true, restore };
  }
  const why = migrationType === 'none' ? 'No migration is declared' : 'The migration is declared compatible';
  return { risk: 'none', message: `The data is kept. ${why}.`, needsAcknowledgement: false, restore };
}

/** What a rollback can guarantee (spec "Rollback Guarantee Tiers"). */
export interface RollbackTier {
  readonly tier: 1 | 2 | 3;
  readonly guarantee: string;
  /** How a node recovers when the rollback is not enough. */
  readonly recovery: 'automatic' | 'reprovisioning';
}

export const ROLLBACK_TIERS: Readonly<Record<MigrationType, RollbackTier>> = {
  none: { tier: 1, guarantee: 'Previous binary and configs are restored.', recovery: 'automatic' },
  compatible: {
    tier: 2,
    guarantee: 'Binary and configs are restored; the old binary reads the state that the new one wrote.',
    recovery: 'automatic',
  },
  breaking: {
    tier: 3,
    guarantee: 'Binary and configs are restored, but the old binary may not read the chain state and may crash-loop.',
    recovery: 'reprovisioning',
  },
};

/** Tier that a manifest's `migration_type` declares. */
export function rollbackTier(migrationType: MigrationType): RollbackTier {
  return ROLLBACK_TIERS[migrationType];
}
