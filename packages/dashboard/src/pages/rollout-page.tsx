import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { versionsOf } from '@hoodcloud/contracts/http/view-text';
import type { RolloutControlKind } from '@hoodcloud/domain/state/rollout-control';
import { Button, Group } from '@mantine/core';
import { useState } from 'react';
import { useParams } from 'react-router';
import { EventTimeline } from '../components/event-timeline.tsx';
import { Loaded } from '../components/loaded.tsx';
import { PageHead } from '../components/page-head.tsx';
import { Panel } from '../components/panel.tsx';
import {
  useNewestRolloutEvents,
  useRollout,
  useRolloutBatches,
  useRolloutNodes,
  useRolloutOverrides,
} from '../live/queries.ts';
import { ForkPanel } from '../rollout/fork/fork-panel.tsx';
import { BeforeAndAfter } from '../rollout/history/before-and-after.tsx';
import { NodeTimelines } from '../rollout/history/node-timelines.tsx';
import { RolloutControls } from '../rollout/rollout-controls.tsx';
import { RolloutFacts } from '../rollout/rollout-facts.tsx';
import { RolloutNodeRows } from '../rollout/rollout-node-rows.tsx';
import { RolloutProgress } from '../rollout/rollout-progress.tsx';
import { RolloutRules } from '../rollout/rollout-rules.tsx';
import { RolloutSigning } from '../signing/validator-grids.tsx';
import '../rollout/rollout.css';

/** One rollout: its actions, fork, progress, batches, nodes and history. */
export function RolloutPage() {
  const { id = '' } = useParams();
  const rollout = useRollout(id);
  // Fetched in parallel with the rollout, because these are the slowest queries at ten thousand nodes.
  useRolloutBatches(id);
  useNewestRolloutEvents(id);
  useRolloutNodes(id, {});
  useRolloutOverrides(id);
  return (
    <Loaded query={rollout} what="the rollout">
      {(one) => <Whole key={one.id} rollout={one} />}
    </Loaded>
  );
}

/** The only actions that a fork puts at the top. The others are rarely what gets its nodes across. */
const TOWARDS_THE_FORK: readonly RolloutControlKind[] = ['approve_canary', 'start', 'resume'];

function Whole({ rollout }: { readonly rollout: RolloutDetail }) {
  const [isOpen, setOpen] = useState(false);
  const { fork } = rollout;
  const main = fork && (TOWARDS_THE_FORK.find((kind) => rollout.legal_controls.includes(kind)) ?? null);
  return (
    <>
      <PageHead title={`${rollout.chain_profile_id}: ${rollout.binary_name} ${versionsOf(rollout)}`}>
        <RolloutControls rollout={rollout} wanted={main} offers={(kind) => !fork || kind === main} />
      </PageHead>
      {fork && (
        <>
          <ForkPanel rollout={rollout} fork={fork} />
          <RolloutSigning
            id={rollout.id}
            chain_profile_id={rollout.chain_profile_id}
            isHalted={fork.phase === 'halted'}
          />
          <Group justify="space-between" gap="xs" mb={isOpen ? 'md' : 0}>
            <Button variant="transparent" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
              {isOpen ? 'Hide' : 'Show'} progress, events and settings
            </Button>
            <RolloutControls rollout={rollout} offers={(kind) => kind !== main} />
          </Group>
        </>
      )}
      {(isOpen || !fork) && <Details rollout={rollout} />}
    </>
  );
}

function Details({ rollout }: { readonly rollout: RolloutDetail }) {
  const events = useNewestRolloutEvents(rollout.id);
  const hasStartedNodes = useRolloutBatches(rollout.id).data?.items.some(({ counts }) =>
    counts.some(({ status }) => status !== 'pending' && status !== 'skipped'),
  );
  return (
    <>
      <RolloutProgress rollout={rollout} />
      {!rollout.fork && <RolloutRules rollout={rollout} />}
      {!rollout.fork && <RolloutSigning id={rollout.id} chain_profile_id={rollout.chain_profile_id} isHalted={false} />}
      {hasStartedNodes && (
        <>
          <NodeTimelines rollout={rollout} />
          <BeforeAndAfter rollout={rollout} />
        </>
      )}
      <Panel title="Nodes">
        <RolloutNodeRows rollout={rollout} />
      </Panel>
      {/* Waiting for its height is what a fork should do, so overriding that is not offered first. */}
      {rollout.fork && <RolloutRules rollout={rollout} />}
      <div className="two">
        <Panel title="Events">
          <Loaded query={events} what="the events">
            {(page) => <EventTimeline page={page} />}
          </Loaded>
        </Panel>
        <Panel title="Details">
          <RolloutFacts rollout={rollout} />
        </Panel>
      </div>
    </>
  );
}
