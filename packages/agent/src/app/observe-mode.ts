import { create } from '@bufbuild/protobuf';
import {
  type Command,
  type CommandResult,
  type Preflight,
  type PreflightResult,
  PreflightResultSchema,
} from '@hoodcloud/contracts/wire/agent-v1';
import { messageOf, reason } from '@hoodcloud/domain/reasons/reasons';
import type { AgentConfig, ComponentConfig } from '../config/agent-config.ts';
import { AgentError } from '../errors/agent-error.ts';
import { addressOf, refusal } from '../upgrade/record/attempt-result.ts';
import { attemptInProgress } from '../upgrade/record/attempt-store.ts';
import { StagedCommands } from '../upgrade/staging/staged-commands.ts';

const REFUSED = { code: 'observe_only', message: messageOf(reason('node_observe_only')) };

/** The answer to every command in observe mode, whatever its type and operation. */
export function refuseCommand(command: Command): CommandResult {
  return refusal(addressOf(command), REFUSED);
}

/** A plan's checks may write temporary files and run binaries, so they are refused too. */
export function refusePreflight({ preflightId }: Preflight): PreflightResult {
  return create(PreflightResultSchema, { preflightId, refusals: [REFUSED] });
}

/**
 * Preparing adds a drop-in to a node's unit, which observe mode must not do. The exception is the process runtime,
 * where the agent is the service manager and nothing else would start the node.
 */
export function mayPrepare({ observe }: AgentConfig, { runtime }: ComponentConfig): boolean {
  return observe !== true || runtime.type === 'process';
}

/**
 * Work that was accepted earlier can be neither continued nor dropped safely in observe mode.
 * @throws AgentError `invalid_config`
 */
export async function requireNothingUnderWay({ state_dir }: AgentConfig): Promise<void> {
  const open = await attemptInProgress(state_dir);
  const staged = (await (await StagedCommands.open(state_dir)).list()).find((one) => one.expiresAtMs === undefined);
  const work = open ?? staged;
  if (work === undefined) return;
  throw new AgentError(
    'invalid_config',
    `observe is set, but an upgrade of ${work.binaryName} is ${open ? 'in progress' : 'staged'}: remove observe from the configuration until that rollout has finished or been canceled`,
  );
}
