import { artifactText, hostFindingText, planFacts, upgradeText } from '@hoodcloud/contracts/http/plan-text';
import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import type { ReactNode } from 'react';
import { Facts } from '../components/facts.tsx';
import { Panel } from '../components/panel.tsx';
import { ConfigDiffs } from './config-diffs.tsx';
import './plan.css';
import { ReasonMessages } from '../components/why.tsx';
import { PlannedBatches } from './planned-batches.tsx';

/** A plan: violations and warnings first, then what would happen. */
export function PlanPanels({ plan }: { readonly plan: RolloutPlanView }) {
  const { refusals = [], unchecked = [], notes = [] } = plan.host_checks ?? {};
  return (
    <>
      <ReasonMessages
        title="The request is invalid"
        severity="critical"
        of={plan.violations.map(({ message }) => message)}
      />
      <ReasonMessages
        title="Hosts that would refuse"
        severity="critical"
        of={refusals.map((refusal) => hostFindingText(refusal, Infinity))}
      />
      <ReasonMessages title="Warnings" severity="warning" of={plan.warnings} />
      <ReasonMessages
        title="Hosts that were not checked"
        severity="warning"
        of={unchecked.map((one) => hostFindingText(one))}
      />
      <ReasonMessages title="Notes from the hosts" severity="info" of={notes.map((note) => hostFindingText(note))} />
      <Panel title="What would happen">
        <Facts of={factsOf(plan)} />
      </Panel>
      <Panel title="Batches">
        <PlannedBatches plan={plan} />
      </Panel>
      {plan.ineligible.length > 0 && (
        <Panel title={`Skipped: ${plan.ineligible.length}`}>
          {/* biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls, so the keyboard must reach it */}
          <ul className="plan-list plan-scroll" tabIndex={0} aria-label="Skipped nodes">
            {plan.ineligible.map(({ node_id, node_name, reason }) => (
              <li key={node_id}>
                <b>{node_name}</b>: {reason.sentence}
              </li>
            ))}
          </ul>
        </Panel>
      )}
      <Panel title="Config files">
        <ConfigDiffs diffs={plan.config_diffs} />
      </Panel>
    </>
  );
}

function factsOf(plan: RolloutPlanView): (readonly [string, ReactNode])[] {
  const artifacts = plan.artifact_checks.map(({ platform, url, ...check }): [string, ReactNode] => [
    platform === null ? 'Artifact' : `Artifact for ${platform}`,
    <>
      <span className="mono">{url}</span>
      <br />
      {artifactText({ platform, url, ...check })}
      <br />
      <span className="mono">{check.checksum}</span>
    </>,
  ]);
  return [['Upgrade', upgradeText(plan)], ...artifacts, ...planFacts(plan)];
}
