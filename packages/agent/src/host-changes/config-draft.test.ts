import { expect, it } from 'vitest';
import { ConfigDraft } from './config-draft.ts';

const TEXT = `# Edited by hand.
control_plane: { address: "a:1" }
state_dir: /state
components:
  # The first node.
  - binary_name: geth
    install_path: /bin/geth
    data_dir: /srv/geth
    endpoints:
      rpc:
        url: http://127.0.0.1:1 # see the unit
        auth: { type: basic, username: me, password: 007 }
    runtime: { type: systemd, unit: geth.service }
`;
const RETH = {
  binary_name: 'reth',
  install_path: '/bin/reth',
  data_dir: '/srv/reth',
  validator_client: true,
  runtime: { type: 'systemd', unit: 'reth.service' },
} as const;
const NEW_URL = [['endpoints', 'rpc', 'url'], 'http://127.0.0.1:2'] as const;

it('changes one value and keeps every other byte', () => {
  const draft = new ConfigDraft('agent.yaml', TEXT);
  draft.editComponent('default', 'geth', [NEW_URL]);
  expect(draft.text).toBe(TEXT.replace('.1:1', '.1:2'));
});

it.each([TEXT, `${TEXT}nodes:\n`, `${TEXT}nodes: []\n`])('adds and removes nodes beside the first (%#)', (text) => {
  const draft = new ConfigDraft('agent.yaml', text);
  draft.addNode('1', [RETH]);
  expect(draft.config()).toMatchObject({
    components: [{ binary_name: 'geth' }],
    nodes: [{ name: '1', components: [RETH] }],
  });
  draft.removeNode('1');
  expect(draft.text).toBe(TEXT);
  draft.removeNode('default');
  expect(draft.isEmpty).toBe(true);
});

it('refuses to change what an anchor shares', () => {
  const draft = new ConfigDraft('agent.yaml', TEXT.replace('rpc:', 'rpc: &rpc'));
  expect(() => draft.editComponent('default', 'geth', [NEW_URL])).toThrow(
    'components.0.endpoints.rpc.url uses a YAML anchor',
  );
});
