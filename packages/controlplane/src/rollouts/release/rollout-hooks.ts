import type { ChainProfile } from '@hoodcloud/contracts/files/chain-profile';
import type { ChainRuntime } from '@hoodcloud/contracts/files/chain-runtime';
import { MAX_HOOKS, type VendorHookFile } from '@hoodcloud/contracts/files/vendor-hook';
import type { FieldError } from '@hoodcloud/contracts/http/problem';
import { AGENT_BINARY_NAME } from '@hoodcloud/domain/release/agent-binary';
import type { VendorHook } from '@hoodcloud/domain/state/vendor-hook';

const BEACON_TIMEOUT_MS = 30_000;

/** The hooks of one upgrade in order: the chain's, the binary's, then the manifest's. */
export function hooksOf(
  runtime: ChainRuntime | null,
  binaryName: string,
  ofManifest: readonly VendorHookFile[],
): VendorHook[] {
  const files = [...(runtime?.hooks ?? []), ...(runtime?.binaries[binaryName]?.hooks ?? []), ...ofManifest];
  return files.map(({ name, at, command, timeout_seconds, undo, repeatable, accepted_exit_codes, drains }) => ({
    name,
    at,
    command,
    timeoutMs: Math.round(timeout_seconds * 1000),
    undo: undo === 'none' ? null : undo,
    repeatable,
    ...(drains !== undefined && { drains }),
    ...(accepted_exit_codes && { acceptedExitCodes: accepted_exit_codes }),
  }));
}

/** The duty checks that run on the host before the node is stopped. An agent upgrade stops no node, so it has none. */
export function dutyQuestions({ duties }: Pick<ChainProfile, 'duties'>, binaryName: string | null): VendorHook[] {
  if (binaryName === null || binaryName === AGENT_BINARY_NAME) return [];
  return duties.flatMap(({ name, ask, beacon }): VendorHook[] => {
    const binaries = (ask ?? beacon)?.binaries;
    if (binaries && !binaries.includes(binaryName)) return [];
    if (beacon) return [beaconQuestion(name, beacon)];
    if (!ask) return [];
    return [
      {
        name,
        at: 'duty',
        command: ask.command,
        timeoutMs: Math.round(ask.timeout_seconds * 1000),
        undo: null,
        repeatable: true,
        askAgain: { exitCodes: ask.ask_again, longestWaitMs: Math.round(ask.longest_wait_seconds * 1000) },
      },
    ];
  });
}

function beaconQuestion(name: string, beacon: NonNullable<ChainProfile['duties'][number]['beacon']>): VendorHook {
  return {
    name,
    at: 'duty',
    command: [],
    timeoutMs: BEACON_TIMEOUT_MS,
    undo: null,
    repeatable: true,
    beacon: {
      endpoint: beacon.endpoint,
      marginMs: Math.round(beacon.margin_seconds * 1000),
      syncCommittee: beacon.sync_committee,
    },
    askAgain: {
      exitCodes: [],
      longestWaitMs: Math.round(beacon.longest_wait_seconds * 1000),
      thenProceed: beacon.after_longest_wait === 'proceed',
    },
  };
}

/** The hooks stored at creation; later changes to the files do not affect the rollout. */
export function storedHooks({ hooks }: { readonly hooks: unknown }): readonly VendorHook[] {
  return hooks as VendorHook[];
}

/** Validates the hooks of a rollout. */
export function hookProblems(hooks: readonly VendorHook[], rollout: { readonly acknowledged: boolean }): FieldError[] {
  if (hooks.length === 0) return [];
  const problems: FieldError[] = [];
  const found = (field: string, code: string, message: string) => problems.push({ field, code, message });
  const names = hooks.map(({ name }) => name);
  const twice = names.find((name, index) => names.indexOf(name) !== index);
  if (twice !== undefined) {
    found(
      'hooks',
      'hook_named_twice',
      `The chain's files and the manifest define two hooks or duties named ${twice}: rename one.`,
    );
  }
  if (hooks.length > MAX_HOOKS)
    found('hooks', 'too_many_hooks', `There are ${hooks.length} hooks; the limit is ${MAX_HOOKS}.`);
  const forGood = hooks.filter(({ at, undo }) => undo === null && at !== 'duty').map(({ name }) => name);
  if (forGood.length > 0 && !rollout.acknowledged) {
    const message = `These hooks have no undo, so their changes remain after a rollback: ${forGood.join(', ')}. Set acknowledge_state_risk: true.`;
    found('acknowledge_state_risk', 'hook_undo_not_acknowledged', message);
  }
  return problems;
}
