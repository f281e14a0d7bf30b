import type { ForkProgress } from '@hoodcloud/contracts/http/fork';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { TextInput } from '@mantine/core';
import { useState } from 'react';
import { linkTo } from '../../components/page-link.tsx';
import { Untrusted } from '../../components/untrusted.tsx';
import { CONTROL_WORDS, type ControlWords, STAGE_AGAIN } from '../control-words.ts';
import { NodeControl } from '../node-actions.tsx';

type ForkNode = ForkProgress['nodes'][number];

/** Fewer nodes are read faster than searched. */
const SEARCHED_FROM = 12;

/** Every node that needs the upgrade, in the server's order: those that are not ready come first. */
export function ForkNodes({ rollout, fork }: { readonly rollout: RolloutDetail; readonly fork: ForkProgress }) {
  const [search, setSearch] = useState('');
  const { nodes, readiness } = fork;
  if (nodes.length === 0) return null;
  const wanted = search.trim().toLowerCase();
  const shown = nodes.filter((node) =>
    `${node.node_name} ${node.node_type} ${node.sentence}`.toLowerCase().includes(wanted),
  );
  return (
    <div>
      {(nodes.length >= SEARCHED_FROM || search !== '') && (
        <TextInput
          size="xs"
          maw="20rem"
          aria-label="Find a node"
          placeholder="Find by name, type or state"
          value={search}
          onChange={(event) => setSearch(event.currentTarget.value)}
        />
      )}
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls, so the keyboard must reach it */}
      <div className="fork-nodes" tabIndex={0}>
        <table aria-label="Readiness of each node">
          <thead>
            <tr>
              <th>Node</th>
              <th>Type</th>
              <th>Version</th>
              <th className="fork-height">Height</th>
              <th>State</th>
            </tr>
          </thead>
          <tbody>
            {shown.map((node) => (
              <Row key={node.node_id} rollout={rollout} node={node} />
            ))}
          </tbody>
        </table>
      </div>
      {shown.length === 0 && <p className="batch-text">No nodes match.</p>}
      {readiness.total > nodes.length && (
        <p className="batch-text">
          The list has the {nodes.length.toLocaleString('en')} least ready nodes. The counts above cover all of them.
        </p>
      )}
    </div>
  );
}

function Row({ rollout, node }: { readonly rollout: RolloutDetail; readonly node: ForkNode }) {
  const remedy = rollout.legal_controls.includes('retry') ? remedyOf(node) : null;
  const unready = node.problem === null ? 'warn' : 'bad';
  return (
    <tr data-tone={node.ready ? 'good' : unready}>
      <th scope="row">{linkTo('node', node.node_id, node.node_name)}</th>
      <td>{node.node_type}</td>
      <td>{node.version === null ? '–' : <Untrusted text={node.version} />}</td>
      <td className="fork-height">{node.height?.toLocaleString('en') ?? '–'}</td>
      <td className="fork-state">
        <div>
          <span className="status">
            {node.sentence}
            {node.detail !== null && (
              <small>
                <Untrusted text={node.detail} />
              </small>
            )}
          </span>
          {remedy && <NodeControl rollout={rollout} node={node} words={remedy} plain={false} />}
        </div>
      </td>
    </tr>
  );
}

function remedyOf({ problem }: ForkNode): ControlWords | null {
  if (problem === 'staging_failed') return STAGE_AGAIN;
  return problem === 'swap_failed' || problem === 'skipped' ? CONTROL_WORDS.retry : null;
}
