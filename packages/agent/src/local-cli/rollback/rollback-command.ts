import { toJson } from '@bufbuild/protobuf';
import { type CommandResult, CommandResultSchema, DataRestore, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { forkRiskText } from '@hoodcloud/domain/release/rollback-risk';
import { oneLineIn } from '@hoodcloud/domain/text/printable';
import type { AgentConfig } from '../../config/agent-config.ts';
import { AgentError } from '../../errors/agent-error.ts';
import { type OpenedRollback, openLocalRollback } from './open-local-rollback.ts';
import type { RollbackPreview, Version } from './rollback-preview.ts';
import type { Terminal } from './terminal.ts';

export interface RollbackOptions {
  /** Null: the only component of the host. */
  readonly component: string | null;
  readonly attempt: string | null;
  readonly yes: boolean;
  readonly keepData?: boolean;
  readonly acknowledgeStateRisk?: boolean;
  readonly clearHaltHeight?: boolean;
  readonly dryRun: boolean;
  readonly json: boolean;
}

/**
 * `hoodcloud-agent rollback`: shows the plan, asks for confirmation and restores the local backup. Needs no network.
 * @returns 0 if the earlier version runs again or is meant to stay down, or this was a dry run, otherwise 1
 * @throws AgentError if the rollback cannot start; `not_agreed` if it was not confirmed
 */
export async function rollbackCommand(config: AgentConfig, options: RollbackOptions, io: Terminal): Promise<number> {
  const binaryName = componentNamed(config, options.component);
  const hand = await openLocalRollback(config);
  const preview = await hand.preview(binaryName, options.attempt);
  const { clearHaltHeight = false } = options;
  if (clearHaltHeight && !preview.restores_halt_height) {
    const why = 'this rollback restores no halt height, so run it without --clear-halt-height. Nothing was done';
    throw new AgentError('nothing_to_roll_back', why);
  }
  if (options.dryRun) {
    io.out(options.json ? JSON.stringify(preview, null, 2) : previewText(oneLineIn(preview), hand.by, options));
    return 0;
  }
  if (!options.json) io.out(previewText(oneLineIn(preview), hand.by, options));
  await requireYes(preview, options, io);
  const asShown = preview.checkpoint_taken_at ? DataRestore.REQUIRED : DataRestore.UNSPECIFIED;
  const restoreData = options.keepData ? DataRestore.NEVER : asShown;
  const agreed = {
    kind: preview.kind,
    attemptId: preview.attempt_id,
    named: options.attempt !== null,
    restoreData,
    clearHaltHeight,
  };
  let reported = '';
  const result = await hand.rollBack(binaryName, agreed, ({ action, note }) => {
    const line = note === '' ? action : note;
    if (line !== reported) io.note(`  … ${line}`);
    reported = line;
  });
  const done = didRollBack(preview, result);
  if (options.json) io.out(JSON.stringify(toJson(CommandResultSchema, result, { useProtoFieldName: true }), null, 2));
  else io.out(resultText(oneLineIn(preview), oneLineIn(result), done));
  return done && !isUnconfirmed(result) ? 0 : 1;
}

/** @throws AgentError `unknown_component` */
export function componentNamed(config: AgentConfig, wanted: string | null): string {
  const names = config.components.map(({ binary_name }) => binary_name);
  const [only] = names;
  if (wanted === null && only !== undefined && names.length === 1) return only;
  if (wanted !== null && names.includes(wanted)) return wanted;
  const asked = wanted === null ? 'this host has several components' : `there is no component "${wanted}"`;
  throw new AgentError('unknown_component', `${asked}: name one of ${names.join(', ')}`);
}

async function requireYes(
  { fork_height: height }: RollbackPreview,
  options: RollbackOptions,
  io: Terminal,
): Promise<void> {
  // An agent of an earlier release does not report the fork.
  const across = height ? ` across the fork at height ${height}` : '';
  if (options.yes && across !== '' && !options.acknowledgeStateRisk)
    throw new AgentError('not_agreed', `to roll back${across}, also pass --acknowledge-state-risk. Nothing was done`);
  if (options.yes) return;
  const answer = await io.ask(`Roll back${across || ' now'}? [y/N] `);
  if (answer === null) {
    throw new AgentError(
      'not_agreed',
      'there is no terminal to ask for confirmation: pass --yes to roll back. Nothing was done',
    );
  }
  if (!/^y(es)?$/i.test(answer.trim())) throw new AgentError('not_agreed', 'not rolled back: nothing was done');
}

/** An open attempt is rolled back by undoing it. Otherwise the rollback is a new attempt, which must complete. */
function didRollBack({ kind }: RollbackPreview, { outcome }: CommandResult): boolean {
  return outcome === (kind === 'take_back' ? Outcome.ROLLED_BACK : Outcome.COMPLETED);
}

/** No other node is known to have its key, so there may be no signer. */
function isUnconfirmed({ stoppedAs }: CommandResult): boolean {
  return stoppedAs === 'unconfirmed';
}

function previewText(
  preview: RollbackPreview,
  by: OpenedRollback['by'],
  { keepData = false, clearHaltHeight = false }: RollbackOptions,
): string {
  const { binary_name, service, attempt_id, began_at, confirmed, from, to, backup, steps, kind } = preview;
  const what = {
    finish: 'an interrupted manual rollback, which will be resumed',
    take_back: 'it did not finish, or its rollback failed',
    go_back: confirmed ? 'confirmed by the control plane' : 'never passed a health check',
  }[kind];
  const who =
    by === 'agent'
      ? 'The running agent performs the rollback.'
      : 'The agent is not running, so this command performs the rollback. The agent reports it when it next starts.';
  return [
    `Component  ${binary_name} (${service})`,
    `Attempt    ${attempt_id}, started ${began_at}: ${what}`,
    `Installed  ${versionText(from)}`,
    `Restores   ${versionText(to)}`,
    `Backup     ${backup}`,
    '',
    'Steps (undone automatically if the earlier version does not stay up):',
    ...steps.map((step, index) => `  ${index + 1}. ${step}`),
    '',
    ...(preview.fork_height ? [`Warning: ${forkRiskText(preview.fork_height)}`] : []),
    ...(preview.restores_halt_height ? [haltHeightText(preview, clearHaltHeight)] : []),
    dataText(preview, keepData),
    who,
  ].join('\n');
}

function haltHeightText({ fork_height: height }: RollbackPreview, isCleared: boolean): string {
  return isCleared
    ? `The halt height ${height} stays cleared. If the fork does take place, the earlier version runs past it and spoils its data.`
    : `The halt height ${height} is set again, so the node halts or does not start. If the fork was called off, pass --clear-halt-height.`;
}

function dataText(
  { checkpoint_taken_at: takenAt, downgrade_damages_data: damages }: RollbackPreview,
  keepData: boolean,
): string {
  if (takenAt && !keepData) {
    return `Chain data is restored from the checkpoint of ${takenAt}, and the node syncs again from there. Keys and signing state stay as they are.`;
  }
  if (!damages)
    return 'Chain data is not restored. If the newer release migrated the database, the earlier one may not start.';
  return keepData
    ? 'Chain data is not restored. Unless you have replaced it, the earlier release will damage it.'
    : 'There is no checkpoint, so the earlier release is not started on data that it would damage. Replace the data yourself, then pass --keep-data.';
}

function resultText({ binary_name, to }: RollbackPreview, result: CommandResult, done: boolean): string {
  const down = result.downtimeMs > 0 ? `, ${(result.downtimeMs / 1000).toFixed(1)} s from stop to process start` : '';
  if (done && result.leftStopped) {
    const why = result.stoppedBecause ? `because ${result.stoppedBecause}` : 'as it was';
    return `${isUnconfirmed(result) ? '✗' : '✓'} ${binary_name} is ${versionText(to)} again, left stopped ${why}.`;
  }
  if (done) return `✓ ${binary_name} runs ${versionText(to)} again${down}.`;
  if (result.outcome === Outcome.ROLLED_BACK) {
    return `✗ The rollback failed and was undone: ${result.errorMessage}`;
  }
  return `✗ ${result.errorMessage}`;
}

function versionText({ version, checksum }: Version): string {
  if (checksum === null) return 'nothing';
  return `${version ?? 'the binary'} (${checksum.slice(0, 'sha256:'.length + 12)}…)`;
}
