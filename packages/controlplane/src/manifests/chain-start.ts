import type { ChainProfile } from '@hoodcloud/contracts/files/chain-profile';
import type { ChainRuntime } from '@hoodcloud/contracts/files/chain-runtime';
import type { Preset } from '@hoodcloud/contracts/presets/clients/preset';
import type { TrustRules } from '@hoodcloud/domain/release/trust-rules';

const HOUR_MS = 3_600_000;

/** runtime.yaml as commands use it. A chain with a preset needs no such file, and then names no runtime. */
export type UpgradeSteps = Omit<ChainRuntime, 'runtime'> & Partial<Pick<ChainRuntime, 'runtime'>>;

/** A preset's timeouts apply where runtime.yaml sets none, and when there is no such file. */
export function withPresetBudgets(runtime: UpgradeSteps | null, preset: Preset | null): UpgradeSteps | null {
  if (preset === null) return runtime;
  const budgets = { ...preset.budgets, ...runtime?.budgets };
  return { binaries: {}, hooks: [], show_config_drift: 'lines', ...runtime, budgets };
}

/** Every Cosmos SDK application has this command. */
const SDK_DRY_START = { args: ['version'], timeout_seconds: 30 };

/**
 * How to test-run a new binary before the node is stopped; null uses the agent's default, which accepts any answer.
 * @param isSdkFork a fork has no canary, so the trial run is all that can find a binary that fails at once
 */
export function dryStartOf(
  runtime: UpgradeSteps | null,
  binaryName: string,
  isSdkFork = false,
): { readonly args: readonly string[]; readonly timeoutMs: number } | null {
  const said =
    runtime?.binaries[binaryName]?.dry_start ?? runtime?.dry_start ?? (isSdkFork ? SDK_DRY_START : undefined);
  return said === undefined ? null : { args: said.args, timeoutMs: Math.round(said.timeout_seconds * 1000) };
}

/** The chain's signature policy for a binary. */
export function signaturesOf(
  runtime: UpgradeSteps | null,
  binaryName: string,
): { readonly required: boolean; readonly publicKeys: readonly string[]; readonly threshold: number } {
  const said = runtime?.binaries[binaryName]?.signatures ?? runtime?.signatures;
  return {
    required: said?.policy === 'required',
    publicKeys: said?.public_keys ?? [],
    threshold: said?.threshold ?? 1,
  };
}

/** The chain's trust rules for a release of one of its binaries. */
export function trustRulesOf(profile: ChainProfile, runtime: ChainRuntime | null, binaryName: string): TrustRules {
  const { minimum_release_age_hours: hours, allowed_origins: origins } = profile.trust;
  return {
    minimumAgeMs: hours === undefined || hours === 0 ? null : hours * HOUR_MS,
    allowedOrigins: origins ?? null,
    signatureRequired: signaturesOf(runtime, binaryName).required,
    signatureThreshold: signaturesOf(runtime, binaryName).threshold,
    manifestKeys: null, // not from the chain's files, whose authors must not choose the trusted keys
    twoPersons: profile.trust.approvals === 'two_persons',
  };
}
