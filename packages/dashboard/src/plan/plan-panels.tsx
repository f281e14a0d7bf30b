import {
  artifactText,
  estimateText,
  hooksText,
  hostChecksText,
  hostFindingText,
  scheduleText,
  shareText,
} from '@hoodcloud/contracts/http/plan-text';
import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import { forkText } from '@hoodcloud/domain/fork/fork';
import type { ReactNode } from 'react';
import { localTimes } from '../api/local-time.ts';
import { Facts } from '../components/facts.tsx';
import { Panel } from '../components/panel.tsx';
import { ConfigDiffs } from './config-diffs.tsx';
import './plan.css';
import { PlannedBatches } from './planned-batches.tsx';
import { ReasonMessages } from './reason-messages.tsx';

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

function factsOf(plan: RolloutPlanView): [string, ReactNode][] {
  const sources = plan.sources.map(({ version, nodes }) => `${version ?? 'unknown'} (${nodes})`).join(', ');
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
  const vendor = hooksText(plan);
  return [
    ['Upgrade', `${plan.binary_name ?? '?'} ${sources || 'nothing'} → ${plan.target_version ?? '?'}`],
    ...artifacts,
    ...(plan.fork === undefined ? [] : [['Fork', forkText(plan.fork)] as [string, ReactNode]]),
    ['Migration', `${plan.migration_type}, rollback tier ${plan.rollback_tier}`],
    ['Duration', estimateText(plan)],
    ['First start', localTimes(scheduleText(plan))],
    ['Down at once', plan.shares.map(shareText).join('; ')],
    ...(vendor === null ? [] : [['Hooks', vendor] as [string, ReactNode]]),
    ...(plan.host_checks ? [['Host checks', hostChecksText(plan.host_checks)] as [string, ReactNode]] : []),
    ['Failure limit', plan.failures_allowed === null ? 'no limit' : String(plan.failures_allowed)],
  ];
}
