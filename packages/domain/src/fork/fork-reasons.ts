import type { ReasonDefinition } from '../reason-definition.ts';

/** Reasons of staging and of upgrades at a block height. */
export const FORK_REASONS = {
  waiting_for_height: {
    severity: 'info',
    sentence: 'Waits for height {height}: the chain is at {best}, {left blocks} before it; {eta}.',
  },
  staging_nodes: {
    severity: 'info',
    sentence: 'Nodes make ready ahead: {ready} of {count nodes} are, {not_ready} can not yet.',
  },
  armed_for_height: {
    severity: 'info',
    sentence: 'The agents swap by themselves at height {height}: {armed} of {count nodes} are armed.',
  },
  node_before_height: {
    severity: 'info',
    sentence: 'The chain has reached height {height}. Waiting for {node}, which is at {at}.',
  },
  no_halt_at_height: {
    severity: 'warning',
    sentence:
      '{node} is at height {at} and was not seen to halt for the plan at height {height}, so it is not swapped.',
  },
  chain_height_unknown: {
    severity: 'warning',
    sentence: "Waits for height {height}, and no node tells the chain's height.",
  },
  height_passed_idle: {
    severity: 'critical',
    sentence: 'The chain reached height {height} at {since}, and no node of the rollout was begun: {why}',
  },
} as const satisfies Readonly<Record<string, ReasonDefinition>>;
