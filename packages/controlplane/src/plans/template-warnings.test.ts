import { expect, it } from 'vitest';
import { templateWarnings } from './template-warnings.ts';

const warningsFor = (text: string, name = 'max_peer'): string[] =>
  templateWarnings([{ path: '/etc/c.toml', template: 'c.tmpl', text, overrides: { [name]: '100' } }]);

it.each([
  'peers = {{ .max_peers }}',
  '# .max_peer\npeers = 10',
  '{{/* .max_peer */}}',
  '{{ printf "%q" .max_peers }}',
  '{{ index . "max_peers" }}',
])('warns about an override that %j does not read', (text) => {
  expect(warningsFor(text)).toEqual([expect.stringContaining('"max_peer" for /etc/c.toml has no effect')]);
});

it.each([
  ['{{.max_peer}}', 'max_peer'],
  ['{{- if eq $.max_peer\n"1" }}x{{ end }}', 'max_peer'],
  ['{{ index . "max-peer" }}', 'max-peer'],
  ['{{ range $name, $value := . }}{{ $name }}={{ $value }}{{ end }}', 'max_peer'],
])('accepts %j as reading %s', (text, name) => {
  expect(warningsFor(text, name)).toEqual([]);
});

it('warns about a byte order mark', () => {
  expect(warningsFor('\uFEFF{{ .max_peer }}')).toEqual([
    expect.stringContaining('c.tmpl starts with a byte order mark'),
  ]);
});
