import { DASHBOARD_PATHS, pathOf } from '@hoodcloud/contracts/http/dashboard-paths';
import type { ChainSummary } from '@hoodcloud/contracts/http/overview';
import { reportsSigning, signingCountsText } from '@hoodcloud/contracts/http/signing-text';
import { TextInput } from '@mantine/core';
import { useState } from 'react';
import { Link } from 'react-router';
import { Section } from '../components/section.tsx';
import { BarLegend, StackedBar } from '../components/stacked-bar.tsx';
import { StatusMark } from '../components/status-mark.tsx';
import { healthParts, versionParts } from './bar-parts.ts';

const SHOWN_AT_FIRST = 12;

/** Each chain's health and versions as bars, worst first. */
export function ChainList({ chains }: { readonly chains: readonly ChainSummary[] }) {
  const [all, setAll] = useState(false);
  const [name, setName] = useState('');
  const matching = chains.filter(({ chain_profile_id: id }) => id.toLowerCase().includes(name.trim().toLowerCase()));
  const shown = all ? matching : matching.slice(0, SHOWN_AT_FIRST);
  const filter = (
    <search>
      <TextInput
        size="xs"
        aria-label="Filter chains"
        placeholder="Filter chains"
        value={name}
        onChange={(event) => setName(event.currentTarget.value)}
      />
    </search>
  );
  return (
    <Section title="Chains" aside={(chains.length > SHOWN_AT_FIRST || name !== '') && filter}>
      {shown.length === 0 && (
        <p className="section-note">{chains.length === 0 ? 'No node has joined yet.' : 'No chain matches.'}</p>
      )}
      <ul className="items">
        {shown.map((chain) => (
          <Chain key={chain.chain_profile_id} chain={chain} />
        ))}
      </ul>
      {shown.length < matching.length && (
        <button type="button" className="section-more" onClick={() => setAll(true)}>
          Show all {matching.length} chains
        </button>
      )}
    </Section>
  );
}

function Chain({ chain }: { readonly chain: ChainSummary }) {
  const { chain_profile_id: id, nodes, best_height: height, halted } = chain;
  const health = healthParts(chain.health);
  return (
    <li className="chain-row">
      <div>
        <Link className="item-title" to={pathOf('chain', id)}>
          {id}
        </Link>{' '}
        {halted && <StatusMark status="critical" text="halted" />}
        <p className="item-text">
          <Link to={`${DASHBOARD_PATHS.fleet}?${new URLSearchParams({ chain: id })}`}>
            {nodes.toLocaleString('en')} {nodes === 1 ? 'node' : 'nodes'}
          </Link>
          {height !== null && ` · block ${height.toLocaleString('en')}`}
        </p>
      </div>
      <div>
        <StackedBar parts={health} />
        <BarLegend parts={health} />
        {reportsSigning(chain.validators) && (
          <p className="item-text">
            <Link to={`${DASHBOARD_PATHS.signing}?${new URLSearchParams({ chain: id })}`}>
              {signingCountsText(chain.validators)}
            </Link>
          </p>
        )}
      </div>
      <div>
        {chain.components.map((component) => (
          <div key={component.binary_name} className="chain-component">
            <StackedBar parts={versionParts(component)} />
            <span>{component.binary_name}</span>
            <BarLegend parts={versionParts(component)} />
          </div>
        ))}
      </div>
    </li>
  );
}
