import type { ApprovalView } from '@hoodcloud/contracts/http/approvals';
import { pathOf } from '@hoodcloud/contracts/http/dashboard-paths';
import { Anchor, Text, Title } from '@mantine/core';
import { Link } from 'react-router';
import { Ago } from '../components/ago.tsx';
import { Facts } from '../components/facts.tsx';
import { Loaded } from '../components/loaded.tsx';
import { PageHead } from '../components/page-head.tsx';
import { Why } from '../components/why.tsx';
import { GroupControls } from '../group/group-controls.tsx';
import { useApprovals, useGroup, useRollout } from '../live/queries.ts';
import { RolloutControls } from '../rollout/rollout-controls.tsx';

/** The headline for each kind of required action. */
const NEEDS: Readonly<Record<ApprovalView['needs'], string>> = {
  approve: 'Approve the canaries',
  decide: 'See why it paused, then roll back, cancel or resume',
  start: 'Start or cancel',
};

/** Everything that needs operator action, longest wait first. */
export function ApprovalsPage() {
  return (
    <>
      <PageHead title="Approvals" />
      <Loaded query={useApprovals()} what="the approvals">
        {({ items }) =>
          items.length === 0 ? (
            <Text className="surface" p="lg" c="dimmed">
              Nothing needs operator action.
            </Text>
          ) : (
            <ul className="cards">
              {items.map((one) => (
                <Waiting key={one.subject_id} one={one} />
              ))}
            </ul>
          )
        }
      </Loaded>
    </>
  );
}

function Waiting({ one }: { readonly one: ApprovalView }) {
  const { subject_type, subject_id, chain_profile_id, brings, needs, reasons, since, created_by, refusal } = one;
  const place = pathOf(subject_type === 'rollout' ? 'rollout' : 'group', subject_id);
  return (
    <li className="surface card" data-needs={needs}>
      <Title order={2} size="h4">
        {headline(one)}
      </Title>
      <Anchor component={Link} to={place} fw={600}>
        {chain_profile_id}: {brings}
      </Anchor>
      <Why title="Waiting for" reasons={reasons} />
      <Facts
        of={[
          ['Waiting since', <Ago key="since" at={since} />],
          ['Created by', created_by],
          ['Who can act', whoMay(one)],
        ]}
      />
      {refusal !== null && (
        <Text role="note" fw={600} my="xs">
          {refusal}
        </Text>
      )}
      {subject_type === 'rollout' ? <OfRollout one={one} /> : <OfGroup id={subject_id} />}
    </li>
  );
}

function headline({ needs, reasons }: ApprovalView): string {
  return reasons.some(({ code }) => code === 'start_approval_needed') ? 'Approve the start' : NEEDS[needs];
}

function whoMay({ needs, two_person_approval: two, created_by: creator }: ApprovalView): string {
  if (needs !== 'approve') return 'anyone with the operate scope';
  return two
    ? `a second person: neither ${creator} nor the creator of that key, with any of their keys`
    : 'anyone with the operate scope';
}

const WANTED = { approve: 'approve_canary', decide: null, start: 'start' } as const;

function OfRollout({ one: { subject_id: id, needs, refusal } }: { readonly one: ApprovalView }) {
  return (
    <Loaded query={useRollout(id)} what="the actions">
      {(rollout) => <RolloutControls rollout={rollout} refusal={refusal} wanted={WANTED[needs]} />}
    </Loaded>
  );
}

function OfGroup({ id }: { readonly id: string }) {
  return (
    <Loaded query={useGroup(id)} what="the actions">
      {(group) => <GroupControls group={group} />}
    </Loaded>
  );
}
