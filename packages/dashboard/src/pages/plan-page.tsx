import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import { DASHBOARD_PATHS } from '@hoodcloud/contracts/http/dashboard-paths';
import { startConsequence } from '@hoodcloud/contracts/http/plan-text';
import type { SavedPlanDetail } from '@hoodcloud/contracts/http/rollout-plans';
import { Anchor } from '@mantine/core';
import { Link, useParams } from 'react-router';
import { localTime, localTimes } from '../api/local-time.ts';
import { ControlButton } from '../components/control-button.tsx';
import { Facts } from '../components/facts.tsx';
import { Loaded } from '../components/loaded.tsx';
import { PageHead } from '../components/page-head.tsx';
import { linkTo } from '../components/page-link.tsx';
import { Panel } from '../components/panel.tsx';
import { StatusMark } from '../components/status-mark.tsx';
import { ReasonMessages } from '../components/why.tsx';
import { useSavedPlan } from '../live/queries.ts';
import { PlanPanels } from '../plan/plan-panels.tsx';

/** A saved plan: whether it is still valid, its start button and its content. */
export function PlanPage() {
  const { id = '' } = useParams();
  return (
    <Loaded query={useSavedPlan(id)} what="the plan">
      {(saved) => (
        <>
          <PageHead title={titleOf(saved)}>{saved.state === 'saved' && <Start saved={saved} />}</PageHead>
          <Differences saved={saved} />
          <Panel title="The plan">
            <Facts
              of={[
                ['State', <StatusMark key="state" status={saved.state} />],
                ['Saved by', `${saved.saved_by}, ${localTime(saved.created_at)}`],
                ['Reason', saved.reason],
                ['Expires', localTime(saved.expires_at)],
                ['Started by', saved.started_by && `${saved.started_by}, ${localTime(saved.started_at ?? '')}`],
                ['Rollout', saved.rollout_id && linkTo('rollout', saved.rollout_id, 'Follow the rollout')],
              ]}
            />
          </Panel>
          <PlanPanels plan={saved.plan} />
        </>
      )}
    </Loaded>
  );
}

const titleOf = ({ chain_profile_id, binary_name, target_version }: SavedPlanDetail) =>
  `Plan: ${chain_profile_id}, ${binary_name} ${target_version}`;

/** The start button. It is disabled if anything has changed since the plan was saved; the server checks that too. */
function Start({ saved }: { readonly saved: SavedPlanDetail }) {
  const question = () => ({
    title: `Start: ${saved.chain_profile_id}, ${saved.binary_name} ${saved.target_version}`,
    consequence: localTimes(startConsequence(saved.plan)),
    button: 'Start the rollout',
    grave: saved.plan.migration_type === 'breaking',
    path: PATHS.savedPlanStart(saved.id),
    // No ETag is needed: the server compares all inputs of the plan.
  });
  return (
    <ControlButton
      label="Start…"
      question={question}
      scope="admin"
      plain={false}
      barred={saved.differences.length > 0}
    />
  );
}

function Differences({ saved: { state, differences } }: { readonly saved: SavedPlanDetail }) {
  if (state !== 'saved') return null;
  if (differences.length === 0) {
    const sentence = 'Starting the plan will do exactly what is shown here.';
    return <ReasonMessages title="Nothing has changed since the plan was saved" severity="info" of={[sentence]} />;
  }
  const sentences = differences.map(({ message }) => message);
  return (
    <ReasonMessages title="The plan cannot be started because of these changes" severity="critical" of={sentences}>
      <Anchor component={Link} to={DASHBOARD_PATHS.newPlan} inherit>
        Plan again
      </Anchor>
    </ReasonMessages>
  );
}
