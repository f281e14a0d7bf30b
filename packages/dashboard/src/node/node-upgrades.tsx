import { pathOf } from '@hoodcloud/contracts/http/dashboard-paths';
import type { NodeUpgradeView } from '@hoodcloud/contracts/http/nodes';
import { missedText } from '@hoodcloud/contracts/http/signing-text';
import { downtimeText } from '@hoodcloud/contracts/http/timeline-text';
import { attemptStatusText } from '@hoodcloud/contracts/http/view-text';
import { renderDuration } from '@hoodcloud/domain/time/duration-text';
import { Anchor, Button, Text } from '@mantine/core';
import { useState } from 'react';
import { Link } from 'react-router';
import { Ago } from '../components/ago.tsx';
import { Facts } from '../components/facts.tsx';
import { Loaded } from '../components/loaded.tsx';
import { StatusMark } from '../components/status-mark.tsx';
import { useNodeUpgrades, useRolloutNodeLogs } from '../live/queries.ts';
import { useMay } from '../session/identity.tsx';

/** The node's last twenty rollouts: direction, outcome, and the log of a failed version. */
export function NodeUpgrades({ nodeId }: { readonly nodeId: string }) {
  return (
    <Loaded query={useNodeUpgrades(nodeId)} what="the upgrade history">
      {({ items, next_cursor }) =>
        items.length === 0 ? (
          <Text c="dimmed">This node has not been part of any rollout.</Text>
        ) : (
          <>
            <ul className="cards">
              {items.map((one) => (
                <Upgrade key={one.rollout_id} nodeId={nodeId} one={one} />
              ))}
            </ul>
            {next_cursor !== null && <Text c="dimmed">For older upgrades, run hoodctl node history.</Text>}
          </>
        )
      }
    </Loaded>
  );
}

function Upgrade({ nodeId, one }: { readonly nodeId: string; readonly one: NodeUpgradeView }) {
  const { binary_name, from_version, to_version, direction, duration_ms, downtime_ms } = one;
  const status = attemptStatusText({ status: one.status, upgrade_phase: one.phase, status_reason: one.reason });
  return (
    <li className="card manifest">
      <Anchor component={Link} to={pathOf('rollout', one.rollout_id)}>
        {binary_name} {from_version ?? 'unknown'} → {to_version}
        {direction === 'rollback' && ' (rollback)'}
      </Anchor>
      <Facts
        of={[
          ['Status', <StatusMark key="status" status={one.status} text={status} />],
          ['Phase', one.phase],
          ['Reason', one.error_message ?? one.reason?.sentence],
          ['Started', one.started_at && <Ago key="began" at={one.started_at} />],
          ['Duration', duration_ms !== null && renderDuration(duration_ms)],
          ['Stop to start', downtime_ms !== null && downtimeText(downtime_ms)],
          ['Missed', missedText(one.missed)],
          ['Attempts', one.attempts > 1 && one.attempts],
        ]}
      />
      {one.has_log && <FailedLog rolloutId={one.rollout_id} nodeId={nodeId} />}
    </li>
  );
}

/** Loaded on demand. Logs may contain sensitive data, so they require the operate scope. */
function FailedLog({ rolloutId, nodeId }: { readonly rolloutId: string; readonly nodeId: string }) {
  const [open, setOpen] = useState(false);
  const may = useMay('operate');
  return (
    <>
      <Button
        size="compact-sm"
        variant="default"
        aria-expanded={open}
        disabled={!may}
        title={may ? undefined : 'Requires the operate scope.'}
        onClick={() => setOpen(!open)}
      >
        {open ? 'Hide the log' : 'Log of the failed version'}
      </Button>
      {open && <LogLines rolloutId={rolloutId} nodeId={nodeId} />}
    </>
  );
}

function LogLines({ rolloutId, nodeId }: { readonly rolloutId: string; readonly nodeId: string }) {
  return (
    <Loaded query={useRolloutNodeLogs(rolloutId, nodeId)} what="the log">
      {({ lines }) => (
        // biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls, so the keyboard must reach it
        <section className="log" tabIndex={0} aria-label="Last lines of the failed version">
          <pre>{lines.join('\n')}</pre>
        </section>
      )}
    </Loaded>
  );
}
