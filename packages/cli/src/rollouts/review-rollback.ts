import { hostCheckLines } from '@hoodcloud/contracts/http/plan-text';
import type { RollbackPlanView, RollbackRequest } from '@hoodcloud/contracts/http/rollback-plan';
import { dataRiskLines, endangersData, rollbackFacts } from '@hoodcloud/contracts/http/rollback-text';
import { oneLineIn } from '@hoodcloud/domain/text/printable';
import type { Command } from 'commander';
import { ApiError } from '../api/problem.ts';
import type { CommandIo } from '../command/command-io.ts';
import { canAsk, confirm } from '../command/questions.ts';
import { CliError } from '../core/cli-error.ts';
import { renderPairs } from '../output/table.ts';

export interface RollbackFlags {
  readonly dryRun?: boolean;
  readonly acknowledgeStateRisk?: boolean;
  readonly keepData?: boolean;
}

export function addRollbackOptions(command: Command): void {
  command
    .option('--acknowledge-state-risk', 'roll back although the upgrade was a fork, or has migrated the chain data')
    .option('--keep-data', 'roll back without restoring checkpoints');
}

/** The request's fields. Those that are not set are left out, because an older control plane rejects them. */
export function rollbackTerms({ acknowledgeStateRisk, keepData }: RollbackFlags): RollbackRequest {
  return { ...(acknowledgeStateRisk && { acknowledge_state_risk: true }), ...(keepData && { keep_data: true }) };
}

/**
 * Shows a rollback's plan, and asks a person to accept a risk to the data. Only a dry run has the plan as its result.
 * @throws CliError when the answer is not yes, and in a dry run that a host would refuse
 */
export async function reviewRollback(io: CommandIo, path: string, flags: RollbackFlags): Promise<RollbackRequest> {
  const terms = rollbackTerms(flags);
  if (!flags.dryRun && io.format !== 'table') return terms;
  const plan = await io.api.get<RollbackPlanView>(path, { keep_data: flags.keepData }).catch((error: unknown) => {
    // An older control plane has no plans, and the request itself reports an unknown id.
    if (error instanceof ApiError && error.status === 404) return null;
    throw error;
  });
  if (plan === null) return terms;
  if (flags.dryRun) io.answer(plan, renderRollbackPlan);
  else io.remark(io.localTimes(renderRollbackPlan(oneLineIn(plan))));
  if (flags.dryRun && plan.components.some(({ host_checks }) => host_checks?.refusals.length))
    throw new CliError('Not every host would accept the rollback. Nothing was changed.');
  if (flags.dryRun || flags.acknowledgeStateRisk || !plan.needs_acknowledgement || !canAsk(io)) return terms;
  if (await confirm(io, 'Accept this risk to the chain data and roll back?'))
    return { ...terms, acknowledge_state_risk: true };
  throw new CliError('Nothing was rolled back.', { next: 'roll out a fixed release: hoodctl upgrade --help' });
}

function renderRollbackPlan({ components }: RollbackPlanView): string {
  return components
    .map((plan) => {
      const lines = [
        ...dataRiskLines(plan.nodes.filter(endangersData), Infinity).map((line) => `✗ ${line}`),
        ...dataRiskLines(
          plan.nodes.filter((node) => !endangersData(node)),
          Infinity,
        ),
        ...hostCheckLines(plan.host_checks),
        ...plan.warnings.map((warning) => `Note: ${warning}`),
      ];
      return `${[renderPairs(rollbackFacts(plan)), ...lines].join('\n')}\n`;
    })
    .join('\n');
}
