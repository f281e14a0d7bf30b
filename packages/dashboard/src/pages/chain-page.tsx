import type { ChainView, ManifestView } from '@hoodcloud/contracts/http/chains';
import { DASHBOARD_PATHS } from '@hoodcloud/contracts/http/dashboard-paths';
import { MIGRATION_TEXTS } from '@hoodcloud/contracts/http/plan-text';
import { cooldownText, originsText, startApprovalText } from '@hoodcloud/contracts/http/view-text';
import { forkText } from '@hoodcloud/domain/fork/fork';
import { nodesText } from '@hoodcloud/domain/node/node-types';
import { renderDuration } from '@hoodcloud/domain/time/duration-text';
import { Anchor, Text, Title } from '@mantine/core';
import { Link, useParams } from 'react-router';
import { ChainHeight } from '../components/chain-height.tsx';
import { Facts, mono } from '../components/facts.tsx';
import { Loaded } from '../components/loaded.tsx';
import { PageHead } from '../components/page-head.tsx';
import { Panel } from '../components/panel.tsx';
import { StatusMark } from '../components/status-mark.tsx';
import { useChain, useManifests } from '../live/queries.ts';
import { AddManifestButton } from '../plan/add-manifest-button.tsx';
import { ChangedBy } from './chains-page.tsx';

/** One chain: its configuration, status and upgrade manifests. */
export function ChainPage() {
  const { id = '' } = useParams();
  return (
    <Loaded query={useChain(id)} what="the chain">
      {(chain) => <Whole chain={chain} />}
    </Loaded>
  );
}

function Whole({ chain }: { readonly chain: ChainView }) {
  return (
    <>
      <PageHead title={chain.chain_profile_id}>
        <AddManifestButton chain={chain.chain_profile_id} />
      </PageHead>
      {chain.problems.length > 0 && <Problems of={chain.problems} />}
      <div className="two">
        <Panel title="Status">
          <Stand chain={chain} />
        </Panel>
        <Panel title="Health checks">
          <Health chain={chain} />
        </Panel>
      </div>
      <Panel title="Upgrade manifests">
        <Loaded query={useManifests(chain.chain_profile_id)} what="the manifests">
          {({ items }) =>
            items.length === 0 ? (
              <Text c="dimmed">
                No manifests found. Add upgrades/{chain.chain_profile_id}/UPGRADE.yaml to the config directory.
              </Text>
            ) : (
              <ul className="cards">
                {items.map((manifest) => (
                  <Manifest key={manifest.file} manifest={manifest} />
                ))}
              </ul>
            )
          }
        </Loaded>
      </Panel>
    </>
  );
}

function Stand({ chain }: { readonly chain: ChainView }) {
  const { chain_profile_id: id, nodes, nodes_online: online, active, runtime_type, two_person_approval: two } = chain;
  return (
    <Facts
      of={[
        ['Height', <ChainHeight key="height" chain={chain} />],
        [
          'Nodes',
          <Anchor key="nodes" component={Link} to={`${DASHBOARD_PATHS.fleet}?chain=${encodeURIComponent(id)}`} inherit>
            {online} of {nodes} online
          </Anchor>,
        ],
        ['Active', active && <ChangedBy key="active" active={active} />],
        ['Runtime', runtime_type],
        ['Node types', chain.node_types.join(', ')],
        ...chain.binaries.map(
          ({ name, known_versions }) =>
            [name, `known: ${known_versions.map(({ version }) => version).join(', ') || 'none'}`] as const,
        ),
        ['Cooldown', cooldownText(chain.trust)],
        ['Origins', originsText(chain.trust)],
        ['Before the first node', startApprovalText(chain.trust)],
        ['Breaking upgrades', two ? 'approved by a second person' : 'approved by any operator'],
      ]}
    />
  );
}

function Health({ chain: { health } }: { readonly chain: ChainView }) {
  if (health === null) return <Text c="dimmed">The chain profile cannot be read, so health is not evaluated.</Text>;
  const cel = (text: string | undefined) => text && <code key="cel">{text}</code>;
  const halt = health.max_block_interval_seconds;
  return (
    <Facts
      of={[
        ['Healthy', cel(health.healthy_expression)],
        ['Synced', cel(health.synced_expression)],
        ['Ready', cel(health.ready_expression)],
        ['Height metric', cel(health.height_metric)],
        ['Probes', cel(health.probes?.map(({ rpc, get }) => rpc ?? get).join(', '))],
        ['Reference', cel(health.reference?.rpc ?? health.reference?.get)],
        ['Halted after', halt === undefined ? 'not checked' : `${renderDuration(halt * 1000)} without a block`],
        ['Observed for', `${renderDuration(health.health_wait_seconds * 1000)} after an upgrade`],
        ['Crash loop', `more than ${health.max_restarts} restarts`],
      ]}
    />
  );
}

const SIGNATURES = {
  not_required: 'not required',
  verified: 'verified',
  refused: 'rejected',
} as const satisfies Record<ManifestView['signature'], string>;

function Manifest({ manifest }: { readonly manifest: ManifestView }) {
  const { upgrade, problems, signature, file, content_hash: hash, upgrade_id: id } = manifest;
  return (
    <li className="card manifest">
      <Title order={3} size="h5">
        {id}{' '}
        <StatusMark
          status={problems.length === 0 ? 'healthy' : 'failed'}
          text={problems.length === 0 ? 'usable' : 'not usable'}
        />
      </Title>
      {problems.length > 0 && <Problems of={problems} />}
      <Facts
        of={[
          ['Target', upgrade && `${upgrade.binary_name} ${upgrade.target_version} for ${nodesText(upgrade)}`],
          ['Fork', upgrade?.fork && forkText(upgrade.fork)],
          ['Data migration', upgrade && `${MIGRATION_TEXTS[upgrade.migration_type]} ${upgrade.notes ?? ''}`],
          ['Recovery plan', upgrade?.recovery_plan],
          ['Configs', upgrade?.config_paths.join(', ')],
          ...Object.entries(upgrade?.artifacts ?? {}).map(
            ([platform, { url }]) => [platform === 'any' ? 'Artifact' : platform, url] as const,
          ),
          ['Signature', SIGNATURES[signature]],
          ['File', mono(file)],
          ['Content hash', mono(hash)],
        ]}
      />
      {problems.length === 0 && (
        <Anchor
          component={Link}
          size="sm"
          to={`${DASHBOARD_PATHS.newPlan}?${new URLSearchParams({ chain: manifest.chain_profile_id, upgrade: id })}`}
        >
          Plan a rollout of {id}
        </Anchor>
      )}
    </li>
  );
}

function Problems({ of }: { readonly of: readonly string[] }) {
  return (
    <ul className="problems">
      {of.map((problem) => (
        <li key={problem}>{problem}</li>
      ))}
    </ul>
  );
}
