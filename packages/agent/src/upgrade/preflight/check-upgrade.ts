import { toJson } from '@bufbuild/protobuf';
import { type UpgradePayload, UpgradePayloadSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { describeError } from '../../errors/agent-error.ts';
import { cosmovisorOf } from '../../runtime/release/cosmovisor.ts';
import { paramsOfAttempt, type RunEnvironment } from '../attempt/attempt-run.ts';
import { stepsOf } from '../attempt/attempt-steps.ts';
import { beginAttempt } from '../attempt/begin-attempt.ts';
import { forkWarnings, withCosmovisorFork } from '../cosmovisor/cosmovisor-fork.ts';
import type { ActionParams, Component, Findings } from '../executor/action.ts';
import { isFolder } from '../record/backup-retention.ts';
import { readPayload } from '../record/upgrade-request.ts';

/** What an upgrade would meet on this host before it downloads anything. */
export interface UpgradeFindings {
  /** In the order in which the upgrade would meet them. */
  readonly refusals: { code: string; message: string }[];
  readonly notes: string[];
  readonly configs: NonNullable<Findings['configs']>[number][];
}

/**
 * Runs the `check` of each action that the upgrade would execute, with the parameters that it would have. Unlike the
 * upgrade it continues after a refusal. Nothing is written, except that a checkpoint was promised.
 */
export async function checkUpgrade(
  environment: RunEnvironment,
  component: Component,
  upgrade: UpgradePayload,
  signal: AbortSignal,
): Promise<UpgradeFindings> {
  const found: UpgradeFindings = { refusals: [], notes: [], configs: [] };
  const collect = async (check: () => Promise<Findings>): Promise<void> => {
    try {
      const { notes = [], configs = [] } = await check();
      found.notes.push(...notes);
      found.configs.push(...configs);
    } catch (error) {
      const refusal = describeError(error);
      if (!found.refusals.some(({ message }) => message === refusal.message)) found.refusals.push(refusal);
    }
  };
  await collect(async () => {
    const request = readPayload(upgrade);
    const command = { request, component, payload: toJson(UpgradePayloadSchema, upgrade) };
    const begun = await beginAttempt(command, environment);
    const cosmovisor = await cosmovisorOf(component.runtime);
    // Surveying would create Cosmovisor's directory for releases. Without it no release can be in the way.
    const isBare = cosmovisor !== null && request.planName !== null && !(await isFolder(cosmovisor.layout.upgrades));
    const record = isBare ? begun : await withCosmovisorFork(begun, command);
    const params: ActionParams = {
      ...(await paramsOfAttempt(environment, component, record, request)),
      installedChecksum: null,
      inDoubt: false,
      signal,
      learn: () => undefined,
      onProgress: () => undefined,
    };
    const { changes } = await stepsOf({ ...environment, component, record, request });
    for (const { check, isAlreadyDone } of changes) {
      if (check !== undefined) await collect(async () => ((await isAlreadyDone(params)) ? {} : check(params)));
    }
    if (request.purpose === 'fork') found.notes.push(...(await forkWarnings(component.runtime, signal)));
    return { notes: await component.runtime.warnings() };
  });
  return found;
}
