import { hostname } from 'node:os';
import { expect, it } from 'vitest';
import { stringify } from 'yaml';
import { type AgentConfig, parseAgentConfig } from './agent-config.ts';
import { hostLabel, nodeName, nodesOf, selectNode } from './host-nodes.ts';

function component(name: string, fields: object = {}): object {
  const runtime = { type: 'systemd', unit: `${name}.service` };
  return { binary_name: name, install_path: `/bin/${name}`, data_dir: `/data/${name}`, runtime, ...fields };
}

function parse(fields: object): AgentConfig {
  return parseAgentConfig(
    'agent.yaml',
    stringify({ control_plane: { address: 'g:1' }, state_dir: '/state', ...fields }),
  );
}

const HOST = parse({
  components: [component('gaiad')],
  nodes: [
    { name: 'main', components: [component('geth')] },
    { name: 'test', state_dir: '/adopted', components: [component('geth-test', { binary_name: 'geth' })] },
  ],
});

it('leaves a file without nodes a host with one node, its state directory and no label', () => {
  const config = parse({ components: [component('gaiad')] });
  expect(nodesOf(config)).toEqual([config]);
  expect(hostLabel(config)).toBe('');
});

it('gives every node its own state directory, and all of them one label', () => {
  expect(nodesOf(HOST).map((node) => [nodeName(node), node.state_dir])).toEqual([
    ['default', '/state'],
    ['main', '/state/nodes/main'],
    ['test', '/adopted'],
  ]);
  expect([hostLabel(HOST), hostLabel({ ...HOST, host: 'fra-1' })]).toEqual([hostname(), 'fra-1']);
});

it('selects a node by name, or by a component that only it has', () => {
  expect(nodeName(selectNode(HOST, 'test', 'geth'))).toBe('test');
  expect(nodeName(selectNode(HOST, undefined, 'gaiad'))).toBe('default');
  expect(() => selectNode(HOST, undefined, 'geth')).toThrow(
    /several nodes with geth: pass --node with one of main, test$/,
  );
  expect(() => selectNode(HOST, undefined)).toThrow(/one of default, main, test$/);
  expect(() => selectNode(HOST, 'mian')).toThrow(/there is no node "mian"/);
  expect(() => selectNode(HOST, undefined, 'gath')).toThrow(/no component "gath": name one of gaiad, geth$/);
});

const second = (fields: object): object => ({ components: [component('b', fields)] });
const followedBy = (unit: string): object => ({ type: 'systemd', unit: 'b.service', additional_units: [{ unit }] });

it.each<[what: string, node: object, message: string]>([
  ['a name', { name: 'a' }, 'name: the name a'],
  ['a state directory', { state_dir: '/state/nodes/a' }, 'state_dir: the state directory /state/nodes/a'],
  ['a binary', second({ install_path: '/bin/a' }), 'components[0].install_path: the binary /bin/a'],
  ['a data directory', second({ data_dir: '/data/a' }), 'components[0].data_dir: the data directory /data/a'],
  [
    'a unit',
    second({ runtime: followedBy('a.service') }),
    'components[0].runtime.additional_units[0]: the unit a.service',
  ],
])('refuses two nodes that share %s', (_, node, message) => {
  const nodes = [
    { name: 'a', components: [component('a')] },
    { name: 'b', ...second({}), ...node },
  ];
  expect(() => parse({ nodes })).toThrow(`: nodes[1].${message} is already used by node a`);
});

it('refuses a unit that follows itself, and a node name that is a path', () => {
  expect(() => parse(second({ runtime: followedBy('b.service') }))).toThrow('the unit b.service is already used');
  expect(() => parse({ nodes: [{ name: '../a', ...second({}) }] })).toThrow(
    /^agent\.yaml:5: nodes\[0\]\.name: expected/,
  );
});
