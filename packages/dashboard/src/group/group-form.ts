import type { ManifestView } from '@hoodcloud/contracts/http/chains';
import type { CreateRolloutGroupInput } from '@hoodcloud/contracts/http/rollout-groups';
import type { FailurePolicy } from '@hoodcloud/domain/state/rollout-group-status';
import {
  DEFAULT_SETTINGS,
  type FieldProblems,
  type Settings,
  settingsProblems,
  settingsRequest,
} from '../plan/plan-form.ts';

/** The values of the group form. All components share its settings. */
export interface GroupForm extends Settings {
  readonly chain: string | null;
  /** The ids of the components' manifests, in upgrade order. */
  readonly upgrades: readonly string[];
  /** Null until it is chosen, because there is no safe default. */
  readonly failure_policy: FailurePolicy | null;
  readonly host_by_host: boolean;
}

export const EMPTY_GROUP_FORM: GroupForm = {
  ...DEFAULT_SETTINGS,
  chain: null,
  upgrades: [],
  failure_policy: null,
  host_by_host: false,
};

/** Input errors to fix before the request is sent. */
export function groupFormProblems(form: GroupForm): FieldProblems {
  return {
    ...(form.chain === null && { chain_profile_id: 'Choose a chain.' }),
    ...(form.chain !== null && form.upgrades.length === 0 && { upgrade_id: 'Choose the upgrades.' }),
    ...(form.failure_policy === null && { failure_policy: 'Choose what happens when a component fails.' }),
    ...settingsProblems(form),
  };
}

/** The request of a form without problems. @param chosen the manifests of `form.upgrades`, in that order */
export function groupRequestOf(form: GroupForm, chosen: readonly ManifestView[]): CreateRolloutGroupInput {
  const upgrades = chosen.flatMap(({ upgrade }) => upgrade ?? []);
  return {
    ...settingsRequest(form),
    chain_profile_id: form.chain ?? '',
    ...(form.failure_policy !== null && { failure_policy: form.failure_policy }),
    ...(form.host_by_host && { host_by_host: true }),
    desired_versions: Object.fromEntries(
      upgrades.map(({ binary_name, target_version }) => [binary_name, target_version]),
    ),
    component_order: chosen.map(({ upgrade_id, upgrade }) => ({
      upgrade_id,
      ...(upgrade?.fork && { strategy: 'all_at_once' as const }),
    })),
  };
}
