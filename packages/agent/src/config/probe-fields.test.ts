import { expect, it } from 'vitest';
import { parseAgentConfig } from './agent-config.ts';

function parse(fields: string) {
  const file = `control_plane: { address: "gateway:443" }
state_dir: /var/lib/hoodcloud
components:
  - binary_name: node
    install_path: /usr/local/bin/node
    data_dir: /var/lib/node
    runtime: { type: systemd, unit: node.service }
    ${fields}
`;
  return parseAgentConfig('agent.yaml', file).components[0];
}

const KEY = `0x${'ab'.repeat(48)}`;
const withAuth = (auth: string) => `endpoints: { rpc: { url: "http://node", auth: ${auth} } }`;

it('reads endpoints and validators', () => {
  expect(parse(withAuth('{ type: cookie, file: /var/lib/node/.cookie }'))?.endpoints).toEqual({
    rpc: { url: 'http://node', auth: { type: 'cookie', file: '/var/lib/node/.cookie' } },
  });
  expect(parse(`validators: [7, "8", "${KEY}", ${KEY}]`)?.validators).toEqual([7, '8', KEY, KEY]);
});

it.each([
  ['endpoints: { rpc: { url: "node:secret@8545" } }', /endpoints\.rpc\.url: expected an http or https URL$/],
  [withAuth('{ type: basic, username: u }'), /endpoints\.rpc\.auth: set either password or password_file/],
  [withAuth('{ type: bearer, token: t, token_file: /t }'), /endpoints\.rpc\.auth: set either token or token_file/],
  [withAuth('{ type: digest }'), /endpoints\.rpc\.auth.*basic.*cookie.*bearer/],
  ['endpoints: { rpc: { url: "http://node", allow: ["/a?b"] } }', /allow\[0\]: .*without a query/],
  ['validators: ["0xab"]', /validators\[0\]: .*96 hex digits/],
  ['validators: [-1]', /validators\[0\]: expected a validator index/],
])('refuses %s with its line and field', (fields, message) => {
  expect(() => parse(fields)).toThrow(/^agent\.yaml:8: /);
  expect(() => parse(fields)).toThrow(message);
});
