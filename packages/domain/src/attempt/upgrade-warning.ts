import { contradictingVersion } from '../fork/wrong-release.ts';

/** What an agent has seen during an upgrade that it completed. */
interface UpgradeFindings {
  readonly trialOutput: string;
  readonly failedStart: string;
  readonly rewrittenConfigs: readonly string[];
}

/**
 * How a completed upgrade may differ from what was asked for; null if nothing says so. No finding fails it, because
 * a binary may only misname itself, and an undo would restart a working node.
 */
export function upgradeWarning(findings: UpgradeFindings, version: string): string | null {
  const { trialOutput, failedStart, rewrittenConfigs } = findings;
  const printed = contradictingVersion(trialOutput, version);
  const found = [
    printed !== null && `the binary says that it is ${printed}, not ${version}`,
    failedStart !== '' && `its first start failed (${failedStart.replace(/\.$/, '')})`,
    rewrittenConfigs.length > 0 && `the node overwrote ${rewrittenConfigs.slice(0, 10).join(', ')} when it started`,
  ];
  return found.filter(Boolean).join(', and ') || null;
}
