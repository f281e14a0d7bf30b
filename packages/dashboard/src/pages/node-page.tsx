import { agentVersionText, conditionTexts, nodeHealthText, stateText } from '@hoodcloud/contracts/http/component-text';
import { holdText } from '@hoodcloud/contracts/http/node-holds';
import type { NodeDetail, NodeView } from '@hoodcloud/contracts/http/nodes';
import { nodeMessagesOf, versionsOf } from '@hoodcloud/contracts/http/view-text';
import { Group, Text } from '@mantine/core';
import { useParams } from 'react-router';
import { localTimes } from '../api/local-time.ts';
import { Ago } from '../components/ago.tsx';
import { EventTimeline } from '../components/event-timeline.tsx';
import { Facts, mono } from '../components/facts.tsx';
import { Loaded } from '../components/loaded.tsx';
import { PageHead } from '../components/page-head.tsx';
import { linkTo } from '../components/page-link.tsx';
import { Panel } from '../components/panel.tsx';
import { Untrusted } from '../components/untrusted.tsx';
import { Why } from '../components/why.tsx';
import { useNewestNodeEvents, useNewestRowOf, useNode } from '../live/queries.ts';
import { useCurrent } from '../live/use-current.ts';
import { NodeComponents } from '../node/node-components.tsx';
import { NodeActions } from '../node/node-hold-buttons.tsx';
import { NodeLog } from '../node/node-log.tsx';
import { NodeCharts, NodeFigures } from '../node/node-readings.tsx';
import { NodeStateMark } from '../node/node-state-mark.tsx';
import { NodeUpgrades } from '../node/node-upgrades.tsx';
import { AttemptStatus, TimeInPhase } from '../rollout/attempt-status.tsx';
import { NodeSigning } from '../signing/node-signing.tsx';

/** One node: whether it signs, its readings, log, components, latest rollout and history. */
export function NodePage() {
  const { id = '' } = useParams();
  const query = useNode(id);
  const isCurrent = useCurrent(query);
  return (
    <Loaded query={query} what="the node">
      {(node) => <Whole node={node} isCurrent={isCurrent} />}
    </Loaded>
  );
}

function Whole({ node, isCurrent }: { readonly node: NodeDetail; readonly isCurrent: boolean }) {
  const events = useNewestNodeEvents(node.id);
  return (
    <>
      <PageHead title={node.name}>
        <Group gap="md">
          <NodeStateMark node={node} isCurrent={isCurrent} />
          <NodeActions node={node} />
        </Group>
      </PageHead>
      <NodeSigning node={node} isCurrent={isCurrent} />
      <Why title="Now" reasons={node.why} />
      {node.components.length > 0 && (
        <>
          <NodeFigures node={node} isCurrent={isCurrent} />
          <div className="sections node-sections">
            <NodeCharts nodeId={node.id} />
            <NodeLog nodeId={node.id} />
          </div>
        </>
      )}
      <div className="two">
        <div>
          <Panel title="Node">
            <About node={node} />
          </Panel>
          <Panel title="Components">
            <div className="node-components">
              <NodeComponents node={node} />
            </div>
          </Panel>
        </div>
        <div>
          <Panel title="Latest rollout of the chain">
            <NewestRollout node={node} />
          </Panel>
          <Panel title="Timeline">
            <Loaded query={events} what="the events">
              {(page) => <EventTimeline page={page} />}
            </Loaded>
          </Panel>
        </div>
      </div>
      <Panel title="Upgrade history">
        <NodeUpgrades nodeId={node.id} />
      </Panel>
    </>
  );
}

function About({ node }: { readonly node: NodeView }) {
  const conditions = conditionTexts(node).join(' ');
  const labels = Object.entries(node.labels).map(([name, value]) => `${name}=${value}`);
  return (
    <Facts
      of={[
        ['Chain', `${node.chain_profile_id} (${node.node_type})`],
        ['State', stateText(node)],
        ['Health', nodeHealthText(node)],
        ['Conditions', conditions !== '' && <Untrusted key="conditions" text={conditions} />],
        ['Height', node.height?.toLocaleString('en')],
        [
          'Validator',
          node.signing?.identity && (
            <span key="validator" className="mono">
              <Untrusted text={node.signing.identity} />
            </span>
          ),
        ],
        ['Agent', node.joined_at === null ? 'has never joined' : node.online ? 'online' : 'offline'],
        ['Last seen', node.last_heartbeat_at && <Ago key="heard" at={node.last_heartbeat_at} />],
        ['Quarantined', node.quarantined_at && 'two hosts claim to be this node'],
        ['Clock skew', node.clock_skew_ms !== null && `${node.clock_skew_ms} ms`],
        ['Agent version', agentVersionText(node)],
        ['Platform', node.platform],
        ['Holds', node.holds.length > 0 && localTimes(node.holds.map(holdText).join('; '))],
        ['Labels', labels.join(', ')],
        ['Id', mono(node.id)],
      ]}
    />
  );
}

function NewestRollout({ node }: { readonly node: NodeView }) {
  return (
    <Loaded query={useNewestRowOf(node)} what="its rollout">
      {(found) => {
        if (found === null) return <Text c="dimmed">This node is not part of the latest rollout.</Text>;
        const { rollout, row } = found;
        return (
          <Facts
            of={[
              ['Rollout', linkTo('rollout', rollout.id, `${rollout.binary_name} ${versionsOf(rollout)}`)],
              ['Status', <AttemptStatus key="status" node={row} />],
              ['Phase', row.upgrade_phase && <TimeInPhase key="phase" node={row} />],
              ['Reason', nodeMessagesOf(row)],
              ['Attempts', row.attempt_count],
              ['Previous version', row.previous_version],
            ]}
          />
        );
      }}
    </Loaded>
  );
}
