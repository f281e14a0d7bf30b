import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { ManifestView } from '@hoodcloud/contracts/http/chains';
import { DASHBOARD_PATHS, pathOf } from '@hoodcloud/contracts/http/dashboard-paths';
import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import type { SavedPlanDetail } from '@hoodcloud/contracts/http/rollout-plans';
import type { CreateRolloutInput } from '@hoodcloud/contracts/http/rollout-requests';
import { Anchor, Button, Group, Text } from '@mantine/core';
import { useMutation } from '@tanstack/react-query';
import { type FormEvent, useState } from 'react';
import { Link, useNavigate, useSearchParams } from 'react-router';
import { Loaded } from '../components/loaded.tsx';
import { PageHead } from '../components/page-head.tsx';
import { Panel } from '../components/panel.tsx';
import { useLive } from '../live/live.tsx';
import { useChains, useManifestChoice } from '../live/queries.ts';
import { PlanResult, problemsOf, Refusal, ShowPlan } from '../plan/form-feedback.tsx';
import { PlanFields } from '../plan/plan-fields.tsx';
import { EMPTY_FORM, type FieldProblems, formFor, formProblems, type PlanForm, requestOf } from '../plan/plan-form.ts';
import { PlanPanels } from '../plan/plan-panels.tsx';
import { useSession } from '../session/session.tsx';

const NO_MANIFESTS: readonly ManifestView[] = [];

/** The rollout form: previews the plan and saves it, so that it can be started exactly as shown. */
export function NewPlanPage() {
  const chains = useChains();
  const [named] = useSearchParams();
  const [entered, setForm] = useState<PlanForm>(() => ({
    ...EMPTY_FORM,
    chain: named.get('chain'),
    upgrade: named.get('upgrade'),
  }));
  const manifests = useManifestChoice(entered.chain).data?.items ?? NO_MANIFESTS;
  const manifest = manifests.find(({ upgrade_id }) => upgrade_id === entered.upgrade);
  const form = formFor(entered, manifest);
  const [typed, setTyped] = useState<FieldProblems>({});
  const { plan, save, planned, forget } = usePlanning();
  const found = problemsOf(plan.error ?? save.error, plan.data);
  const change = (changed: Partial<PlanForm>) => {
    setForm((before) => ({ ...before, ...changed }));
    setTyped({});
    forget();
  };
  const submit = (event: FormEvent) => {
    event.preventDefault();
    const problems = formProblems(form);
    setTyped(problems);
    if (Object.keys(problems).length === 0 && manifest) plan.mutate(requestOf(form, manifest));
  };
  return (
    <>
      <PageHead title="Plan a rollout">
        <Anchor component={Link} to={DASHBOARD_PATHS.plans}>
          Saved plans
        </Anchor>
      </PageHead>
      <Loaded query={chains} what="the chains">
        {({ items }) => (
          <Panel title="The rollout">
            <form onSubmit={submit} noValidate>
              <PlanFields
                form={form}
                change={change}
                problems={{ ...found.fields, ...typed }}
                chains={items}
                manifests={manifests}
              />
              <Refusal error={plan.error ?? save.error} sentences={found.rest} />
              <ShowPlan loading={plan.isPending} typed={typed} />
            </form>
          </Panel>
        )}
      </Loaded>
      <div aria-live="polite">
        {plan.data && planned && (
          <Planned plan={plan.data} saving={save.isPending} onSave={() => save.mutate(planned)} />
        )}
      </div>
    </>
  );
}

/** Requests a plan, and saves the most recently planned request. */
function usePlanning() {
  const { api } = useSession();
  const navigate = useNavigate();
  const plan = useMutation<RolloutPlanView, Error, CreateRolloutInput>({
    mutationFn: (request) => api.post(PATHS.rolloutPlan, request),
  });
  const save = useMutation<SavedPlanDetail, Error, CreateRolloutInput>({
    mutationFn: (request) => api.post(PATHS.savedPlans, { request }),
    onSuccess: ({ id }) => navigate(pathOf('plan', id)),
  });
  const forget = () => {
    plan.reset();
    save.reset();
  };
  return { plan, save, planned: plan.variables, forget };
}

function Planned({
  plan,
  saving,
  onSave,
}: {
  readonly plan: RolloutPlanView;
  readonly saving: boolean;
  readonly onSave: () => void;
}) {
  const lost = useLive().kind === 'lost';
  // Rule 5 is one active rollout per chain. The chain may be free by the time the plan is started.
  const broken = plan.violations.some(({ rule }) => rule !== 5);
  return (
    <PlanResult>
      <PlanPanels plan={plan} />
      <Group>
        <Button onClick={onSave} loading={saving} disabled={broken || lost}>
          Save the plan
        </Button>
        <Text size="sm" c="dimmed">
          {broken ? 'Fix the rule violations first.' : 'Saving does not start the rollout.'}
        </Text>
      </Group>
    </PlanResult>
  );
}
