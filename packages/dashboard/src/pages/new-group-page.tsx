import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import { pathOf } from '@hoodcloud/contracts/http/dashboard-paths';
import type {
  CreateRolloutGroupInput,
  RolloutGroupDetail,
  RolloutGroupPlanView,
} from '@hoodcloud/contracts/http/rollout-groups';
import { Button, Group, Tabs, Text } from '@mantine/core';
import { useMutation } from '@tanstack/react-query';
import { type FormEvent, useState } from 'react';
import { useNavigate, useSearchParams } from 'react-router';
import { Loaded } from '../components/loaded.tsx';
import { PageHead } from '../components/page-head.tsx';
import { Panel } from '../components/panel.tsx';
import { ReasonMessages } from '../components/why.tsx';
import { GroupFields } from '../group/group-fields.tsx';
import { EMPTY_GROUP_FORM, type GroupForm, groupFormProblems, groupRequestOf } from '../group/group-form.ts';
import { useLive } from '../live/live.tsx';
import { useChains, useManifestChoice } from '../live/queries.ts';
import { PlanResult, problemsOf, Refusal, ShowPlan } from '../plan/form-feedback.tsx';
import type { FieldProblems } from '../plan/plan-form.ts';
import { PlanPanels } from '../plan/plan-panels.tsx';
import { useSession } from '../session/session.tsx';

/** The group form: previews the plan of each component, then creates the group without starting it. */
export function NewGroupPage() {
  const [named] = useSearchParams();
  const [form, setForm] = useState<GroupForm>({
    ...EMPTY_GROUP_FORM,
    chain: named.get('chain'),
    upgrades: named.getAll('upgrade'),
  });
  const [typed, setTyped] = useState<FieldProblems>({});
  const manifests = useManifestChoice(form.chain).data?.items ?? [];
  const chosen = form.upgrades.flatMap((id) => manifests.find(({ upgrade_id }) => upgrade_id === id) ?? []);
  const { plan, create } = useGroupRequests();
  const found = problemsOf(plan.error, plan.data);
  const change = (changed: Partial<GroupForm>) => {
    setForm((before) => ({ ...before, ...changed }));
    setTyped({});
    plan.reset();
    create.reset();
  };
  const submit = (event: FormEvent) => {
    event.preventDefault();
    const problems = groupFormProblems(form);
    setTyped(problems);
    if (Object.keys(problems).length === 0) plan.mutate(groupRequestOf(form, chosen));
  };
  return (
    <>
      <PageHead title="Plan a group" />
      <Loaded query={useChains()} what="the chains">
        {({ items: chains }) => (
          <Panel title="The group">
            <form onSubmit={submit} noValidate>
              <GroupFields {...{ form, change, chains, manifests, chosen }} problems={{ ...found.fields, ...typed }} />
              <Refusal error={plan.error} sentences={found.rest} />
              <ShowPlan loading={plan.isPending} typed={typed} />
            </form>
          </Panel>
        )}
      </Loaded>
      <div aria-live="polite">
        {plan.data && (
          <Planned plan={plan.data} creating={create.isPending} onCreate={() => create.mutate(plan.variables)} />
        )}
        <Refusal error={create.error} sentences={[]} />
      </div>
    </>
  );
}

function useGroupRequests() {
  const { api } = useSession();
  const navigate = useNavigate();
  const plan = useMutation<RolloutGroupPlanView, Error, CreateRolloutGroupInput>({
    mutationFn: (request) => api.post(`${PATHS.groups}?dry_run=true`, request),
  });
  const create = useMutation<RolloutGroupDetail, Error, CreateRolloutGroupInput>({
    mutationFn: (request) => api.post(PATHS.groups, request),
    onSuccess: ({ id }) => navigate(pathOf('group', id)),
  });
  return { plan, create };
}

function Planned({
  plan,
  creating,
  onCreate,
}: {
  readonly plan: RolloutGroupPlanView;
  readonly creating: boolean;
  readonly onCreate: () => void;
}) {
  const lost = useLive().kind === 'lost';
  const violations = [...new Set(plan.violations.map(({ message }) => message))];
  return (
    <PlanResult>
      <ReasonMessages title="The request is invalid" severity="critical" of={violations} />
      <ReasonMessages title="Deadline" severity="warning" of={plan.warnings} />
      <Tabs defaultValue="0" keepMounted={false}>
        <Tabs.List mb="md" aria-label="Plan of each component">
          {plan.components.map(({ component_index: index, binary_name }) => (
            <Tabs.Tab key={index} value={String(index)}>
              {index + 1}. {binary_name}
            </Tabs.Tab>
          ))}
        </Tabs.List>
        {plan.components.map(({ component_index: index, plan: own }) => (
          <Tabs.Panel key={index} value={String(index)}>
            <PlanPanels plan={{ ...own, violations: [] }} />
          </Tabs.Panel>
        ))}
      </Tabs>
      <Group>
        <Button onClick={onCreate} loading={creating} disabled={violations.length > 0 || lost}>
          Create the group
        </Button>
        <Text size="sm" c="dimmed">
          {violations.length > 0 ? 'Fix the rule violations first.' : 'It reserves the chain, but starts nothing yet.'}
        </Text>
      </Group>
    </PlanResult>
  );
}
