import type { ReasonDefinition } from './reason-definition.ts';

/** Reasons of staging and of upgrades at a block height. */
export const FORK_REASONS = {
  waiting_for_height: {
    severity: 'info',
    sentence: 'Waiting for height {height}: the chain is at {best}, {left blocks} to go; {eta}.',
  },
  staging_nodes: {
    severity: 'info',
    sentence: 'Staging: {ready} of {count nodes} staged{, not_ready}.',
  },
  armed_for_height: {
    severity: 'info',
    sentence: 'The agents switch versions on their own at height {height}: {armed} of {count nodes} are armed.',
  },
  fork_not_ready: { severity: 'warning', sentence: '{node} {what}.' },
  chain_yielded: {
    severity: 'info',
    sentence: 'Another rollout has the chain for now. Armed nodes stay armed, and this rollout continues afterwards.',
  },
  armed_with_earlier_release: {
    severity: 'warning',
    sentence: '{node} stays armed with {version} until this release is staged there.',
  },
  release_replaced: { severity: 'info', sentence: 'Replaced by {version} of rollout {rollout}.' },
  fork_handed_over: { severity: 'info', sentence: 'Another rollout for the same fork has taken over its nodes.' },
  crossed_with_earlier_release: {
    severity: 'warning',
    sentence: 'This release was not armed at the height, so the node crossed with {version} of rollout {rollout}.',
  },
  node_before_height: {
    severity: 'info',
    sentence: 'The chain has reached height {height}. Waiting for {node}, which is at {at}.',
  },
  stopped_before_fork: {
    severity: 'info',
    sentence:
      'The node was down when its chain crossed the fork. It keeps the old binary, and is swapped when it has synced to the height.',
  },
  fork_not_crossed: {
    severity: 'warning',
    sentence:
      'The node has not synced to the fork at height {height} of rollout {rollout}, and needs its present binary to get there.',
  },
  release_before_fork: {
    severity: 'warning',
    sentence: 'This release belongs to {fork}, and is not installed on a node before then.',
  },
  no_halt_at_height: {
    severity: 'warning',
    sentence:
      '{node} is at height {at} and was not seen halting for the upgrade plan at height {height}, so it is not upgraded.',
  },
  chain_height_unknown: {
    severity: 'warning',
    sentence: "Waiting for height {height}, but no node reports the chain's height.",
  },
  height_passed_idle: {
    severity: 'critical',
    sentence: 'The chain reached height {height} at {since}, but no node of the rollout has started: {why}',
  },
} as const satisfies Readonly<Record<string, ReasonDefinition>>;
