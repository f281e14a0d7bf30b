import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseAgentConfig } from '../config/agent-config.ts';
import { agentYamlText } from './agent-yaml.ts';
import { describeDiscovery, discoveryJson } from './discovery-text.ts';
import type { Discovery } from './rules/findings.ts';

const BASE = { control_plane: { address: 'gateway:9090' }, state_dir: '/var/lib/hoodcloud' };

function discoveryWith(text: string, password = 'secret'): Discovery {
  const config = {
    binary_name: 'true',
    install_path: '/bin/node',
    data_dir: `/srv/a${text}z`,
    endpoints: { rpc: { url: 'http://127.0.0.1:1', auth: { type: 'basic', username: '007', password } } },
    runtime: { type: 'systemd', unit: 'a.service' },
  } as const;
  const components = [{ name: 'true', preset: null, version: text, layout: 'file', services: [], config } as const];
  return {
    nodes: [{ name: 'a', chainId: 'a', nodeType: 'full', components }],
    questions: [{ id: `${text}:type`, text }],
    notes: [text],
  };
}

it('text from the host stays text in agent.yaml and on the terminal', async () => {
  const textOf = (...pieces: string[]) =>
    fc
      .array(fc.constantFrom(...'\x1b\x9b\x7f\x85\t#:"\' &*|é\\', ': ', ' #', ...pieces), { minLength: 1 })
      .map((all) => all.join(''));
  const property = fc.property(textOf(), textOf('\n', '\r', '\u2028', 'observe: true'), (path, password) => {
    const discovery = discoveryWith(path, password);
    const yaml = agentYamlText(discovery, BASE);
    expect(parseAgentConfig('agent.yaml', yaml).components).toMatchObject([discovery.nodes[0]?.components[0]?.config]);
    for (const output of [yaml, describeDiscovery(discoveryWith(password)), discoveryJson(discoveryWith(password))]) {
      expect(output.replace(/[\n\t]/g, '')).not.toMatch(/[\p{Cc}\u2028]/u);
    }
  });
  await fc.assert(property, { seed: 22, numRuns: 40 });
});

it('only agent.yaml gets the password', () => {
  const discovery = discoveryWith('');
  expect(agentYamlText(discovery, BASE)).toContain('password: secret');
  expect(describeDiscovery(discovery) + discoveryJson(discovery)).not.toContain('secret');
});

it('each open question is printed with a flag that can be pasted', () => {
  const questions = [
    { id: 'a.service:data_dir', text: 'Where?', suggestion: "/srv/it's $(here)" },
    { id: 'b:include', text: 'b has no unit.', choices: ['no'] },
  ];
  expect(describeDiscovery({ nodes: [], questions, notes: [] }).split('\n')).toEqual([
    'Question: Where?',
    String.raw`  Answer with, for example: --answer 'a.service:data_dir=/srv/it'\''s $(here)'`,
    '',
    'Cannot manage: b has no unit.',
    '  To continue without it: --skip b',
  ]);
});
