import { checkpointText, componentProblems, processText } from '@hoodcloud/contracts/http/component-text';
import type { NodeView } from '@hoodcloud/contracts/http/nodes';
import { Text } from '@mantine/core';
import { Facts, mono } from '../components/facts.tsx';
import { StatusMark } from '../components/status-mark.tsx';

type Component = NodeView['components'][number];

const CONFIG_STATES = {
  as_written: ['healthy', 'unchanged'],
  edited: ['degraded', 'edited on the host'],
  missing: ['down', 'missing'],
} as const satisfies Record<Component['configs'][number]['state'], readonly [string, string]>;

/** The node's components: running and installed checksums, and config drift. */
export function NodeComponents({ node: { components, online } }: { readonly node: NodeView }) {
  if (components.length === 0) return <Text c="dimmed">The agent has not reported any components yet.</Text>;
  return components.map((part) => (
    <Facts
      key={part.binary_name}
      of={[
        [part.binary_name, `${part.binary_version ?? 'unknown version'} (source: ${part.version_source})`],
        ['Health', online ? part.health : 'unknown'],
        ['Runtime', part.runtime_type],
        ['Process', processText(part)],
        [
          'Problems',
          componentProblems({ components: [part] })
            .map(({ text }) => text)
            .join(' '),
        ],
        ['Restarts', part.restarts],
        ['Reported version', part.reported_version],
        ['Running', part.running_checksum && mono(part.running_checksum)],
        ['Installed', installedText(part)],
        ['Checkpoint', checkpointText(part)],
        ['Configs', part.configs.length > 0 && <Configs key="configs" of={part.configs} />],
      ]}
    />
  ));
}

function installedText({ installed_checksum: installed, running_checksum: running }: Component) {
  if (installed === null) return null;
  if (installed === running) return 'same as running';
  return <>differs from running: {mono(installed)}</>;
}

function Configs({ of }: { readonly of: Component['configs'] }) {
  return of.map(({ path, state }) => {
    const [status, text] = CONFIG_STATES[state];
    return (
      <div key={path}>
        <StatusMark status={status} text={text} /> <span className="mono">{path}</span>
      </div>
    );
  });
}
