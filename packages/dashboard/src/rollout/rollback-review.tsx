import { hostCheckLines } from '@hoodcloud/contracts/http/plan-text';
import type { ComponentRollbackView, RollbackPlanView, RollbackRequest } from '@hoodcloud/contracts/http/rollback-plan';
import { dataRiskLines, endangersData, rollbackFacts } from '@hoodcloud/contracts/http/rollback-text';
import { Alert, Checkbox, Stack, Text } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { Loaded } from '../components/loaded.tsx';
import type { Answering, Answers } from '../components/question-fields.tsx';
import { useSession } from '../session/session.tsx';

/** Every checkpoint has its own time, so a large fleet would have a line for each node. */
const MOST_LINES = 10;

/** The parts of a confirmation dialog that show a rollback's plan and send what was accepted. */
export function rollbackReview(path: string): {
  readonly details: (answering: Answering) => ReactNode;
  readonly body: (answers: Answers) => RollbackRequest;
} {
  return {
    details: (answering) => <Review path={path} {...answering} />,
    body: ({ accept, keep }) => ({ ...(accept && { acknowledge_state_risk: true }), ...(keep && { keep_data: true }) }),
  };
}

function Review({ path, answers, answer }: Answering & { readonly path: string }): ReactNode {
  const { api } = useSession();
  const keep = Boolean(answers.keep);
  const query = useQuery({
    queryKey: ['rollback-plan', path, keep],
    queryFn: () => api.get<RollbackPlanView>(path, { keep_data: String(keep) }),
    gcTime: 0,
  });
  const toggleKeep = (): void => {
    answer('keep', keep ? '' : 'yes');
    // The risk that was accepted is no longer the one that is shown.
    answer('accept', '');
  };
  return (
    <Loaded query={query} what="the rollback plan">
      {({ components, needs_acknowledgement }) => (
        <>
          {components.map((plan) => (
            <ComponentPlan key={plan.rollout_id} plan={plan} />
          ))}
          {(keep || components.some(({ nodes }) => nodes.some(({ data_risk }) => data_risk === 'checkpoint'))) && (
            <Checkbox
              label="Keep the current data instead of restoring checkpoints"
              checked={keep}
              onChange={toggleKeep}
            />
          )}
          {needs_acknowledgement && (
            <Checkbox
              required
              label="I accept this risk to the chain data"
              checked={Boolean(answers.accept)}
              onChange={() => answer('accept', answers.accept ? '' : 'yes')}
            />
          )}
        </>
      )}
    </Loaded>
  );
}

function ComponentPlan({ plan }: { readonly plan: ComponentRollbackView }): ReactNode {
  const risks = dataRiskLines(plan.nodes.filter(endangersData), 50);
  const others = dataRiskLines(plan.nodes.filter((node) => !endangersData(node)));
  const more = others.length > MOST_LINES ? [`And ${others.length - MOST_LINES} more.`] : [];
  const line = (text: string): ReactNode => (
    <Text key={text} size="sm">
      {text}
    </Text>
  );
  return (
    <Stack gap={6}>
      {rollbackFacts(plan).map(([label, text]) => (
        <Text key={label} size="sm">
          <b>{label}:</b> {text}
        </Text>
      ))}
      {risks.length > 0 && (
        <Alert color="red" variant="outline" title="Chain data is at risk">
          {risks.map(line)}
        </Alert>
      )}
      {[
        ...hostCheckLines(plan.host_checks).slice(0, MOST_LINES),
        ...others.slice(0, MOST_LINES),
        ...more,
        ...plan.warnings,
      ].map(line)}
    </Stack>
  );
}
