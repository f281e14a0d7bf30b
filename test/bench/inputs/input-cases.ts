import { truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { loadAgentConfig, parseAgentConfig } from '@hoodcloud/agent/config/agent-config';
import { ConfigDocument } from '@hoodcloud/agent/config-edits/formats/config-document';
import { readDocuments } from '@hoodcloud/cli/apply/read-documents';
import type { CommandIo } from '@hoodcloud/cli/command/command-io';
import { readCalendar } from '@hoodcloud/cli/freezes/read-calendar';
import { readSource } from '@hoodcloud/cli/imports/read-source';
import { chainProfileSchema } from '@hoodcloud/contracts/files/chain-profile';
import { parseYamlDocuments, parseYamlFile } from '@hoodcloud/contracts/files/yaml-file';
import { appliedDocumentSchema } from '@hoodcloud/contracts/http/policies';
import { GoTemplateRenderer } from '@hoodcloud/controlplane/config-rendering/go-template-renderer';
import { compileHealthExpression } from '@hoodcloud/controlplane/manifests/health-expression';
import { readChecksumList } from '@hoodcloud/domain/release/import/checksum-list';

/** Reads one input that is already made. */
export type Read = () => unknown;

/** The time limit is out of the way, so that a busy machine cannot reach it before the limit that is measured. */
export const renderer = new GoTemplateRenderer(600_000);

export const lines = (count: number, line: (n: number) => string): string =>
  Array.from({ length: count }, (_, n) => line(n)).join('\n');
const hash = (n: number) => String(n).padStart(64, 'a');
const YEAR = { timeZone: 'UTC', matching: null, after: Date.UTC(2027, 0), before: Date.UTC(2028, 0) };

const profile =
  (text: string): Read =>
  () =>
    parseYamlFile('profile.yaml', text, chainProfileSchema);
const expression =
  (text: string): Read =>
  () =>
    compileHealthExpression(text).evaluate({ up: [{ labels: {}, value: 1 }] });
const template =
  (text: string): Read =>
  () =>
    renderer.render({ name: 'a.tmpl', text, vars: { peers: '40' } });

function calendar(events: number, start: string, rule: string): Read {
  const event = (n: number) =>
    `BEGIN:VEVENT\nUID:${n}\nDTSTART;TZID=Europe/Berlin:${start}\nDURATION:PT1H\nRRULE:${rule}\nEND:VEVENT`;
  const text = `BEGIN:VCALENDAR\n${lines(events, event)}\nEND:VCALENDAR\n`;
  return () => readCalendar({ name: 'a.ics', text }, YEAR);
}

/** Name, a part of the expected message, and what makes the input. */
export type OverLimit = [string, string, () => Read | Promise<Read>];

export function overLimitInputs(folder: string): OverLimit[] {
  const huge = join(folder, 'huge.yaml');
  writeFileSync(huge, '');
  truncateSync(huge, 3 * 2 ** 30);
  const aliases = `- &a0 x\n${lines(12, (n) => `- &a${n + 1} [${Array(9).fill(`*a${n}`)}]`)}`;
  const loops = (depth: number): string => (depth === 0 ? 'true' : `[0,1,2,3,4,5,6,7,8,9].all(x, ${loops(depth - 1)})`);
  // A control plane starts the renderer once, so that is not the cost of an input.
  const started = (text: string) => async () => {
    await template('')();
    return template(text);
  };
  return [
    ['agent_file_size', 'limit of 8 MiB', () => () => loadAgentConfig(huge)],
    ['apply_file_size', 'limit of 8 MiB', () => () => readDocuments([huge])],
    ['import_file_size', 'limit is 20 MB', () => () => readSource({} as CommandIo, huge)],
    ['yaml_nesting', 'more than 64 levels', () => profile(`a: ${'['.repeat(500_000)}`)],
    ['yaml_aliases', 'more than 100000 values', () => profile(aliases)],
    ['yaml_tokens', 'more than 1000000 tokens', () => profile(`a: [${'1,'.repeat(4_000_000)}]`)],
    ['expression_loops', 'too costly', () => expression(loops(9))],
    ['expression_values', 'too costly', () => expression(`['text']${'.map(x, x + x)'.repeat(40)}.size() > 0`)],
    ['expression_nesting', 'more than 250 levels', () => expression(`${'1+'.repeat(9_000)}1 > 0`)],
    ['expression_length', '20000 characters', () => expression(`${'true||'.repeat(1_000_000)}true`)],
    [
      'calendar_without_a_date',
      'gives no date',
      () => calendar(1, '20270101T100000', 'FREQ=DAILY;BYMONTH=2;BYMONTHDAY=30'),
    ],
    ['calendar_long_rule', 'more than 20000 times', () => calendar(1, '19000101T100000', 'FREQ=DAILY')],
    ['calendar_many_rules', '50000 times together', () => calendar(1_000, '19800101T100000', 'FREQ=DAILY')],
    ['template_output', 'limit of 8 MiB', started('{{ range 100000 }}{{ repeat 100000 "x" }}{{ end }}')],
    ['template_list', 'limit of 128 MiB', started('{{ $list := until 2000000000 }}')],
    [
      'template_variable',
      'limit of 128 MiB',
      started('{{ $a := "text" }}{{ range 40 }}{{ $a = print $a $a }}{{ end }}'),
    ],
    [
      'template_recursion',
      'maximum template depth',
      started('{{ define "a" }}{{ template "a" }}{{ end }}{{ template "a" }}'),
    ],
  ];
}

/** Name, the usual number of entries, and what makes an input with a given number. */
export type Ordinary = [string, number, (count: number) => Read];

export function ordinaryInputs(): Ordinary[] {
  return [
    ['profile', 20, (count) => profile(profileText(count))],
    ['policies', 10, policies],
    ['agent_yaml', 2, agentYaml],
    ['template', 500, (count) => template(lines(count, (n) => `key_${n} = ${n % 10 === 0 ? '{{ .peers }}' : n}`))],
    ['expression', 4, (count) => expression(Array(count).fill('metrics.up > 0.0').join(' && '))],
    ['calendar', 5, (count) => calendar(count, '20270101T100000', 'FREQ=MONTHLY')],
    ['checksum_list', 20, checksumList],
    ['compose_file', 5, composeFile],
  ];
}

function profileText(versions: number): string {
  const known = lines(versions, (n) => `      - { version: v1.${n}, checksum: "sha256:${hash(n)}" }`);
  const health = 'health: { healthy_expression: "true", synced_expression: "true", height_metric: height }';
  return `chain_profile_id: a\nnode_types: [full]\n${health}\nbinaries:\n  - name: node\n    known_versions:\n${known}`;
}

function policies(count: number): Read {
  const text = lines(
    count,
    (n) => `---\nkind: disruption_budget\nname: b${n}\nspec: { per: zone, max_unavailable: 1 }`,
  );
  return () => parseYamlDocuments('policies.yaml', text, appliedDocumentSchema);
}

function agentYaml(count: number): Read {
  const component = (n: number) =>
    `  - { binary_name: n${n}, install_path: /opt/n${n}, data_dir: /var/n${n}, runtime: { type: systemd, unit: n${n}.service } }`;
  const text = `control_plane: { address: "gateway:9090", tls: {} }\nstate_dir: /var/a\ncomponents:\n${lines(count, component)}`;
  return () => parseAgentConfig('agent.yaml', text);
}

function checksumList(count: number): Read {
  const text = lines(count, (n) => `${hash(n)}  node-${n}.tar.gz`);
  return () => readChecksumList(text, 'SHA256SUMS');
}

function composeFile(count: number): Read {
  const service = (n: number) => `  n${n}:\n    image: node:v1\n    restart: always\n    ports: ["${8000 + n}:80"]`;
  const content = Buffer.from(`services:\n${lines(count, service)}\n`);
  return async () =>
    (await ConfigDocument.parse('compose.yaml', 'yaml', content)).edit([
      { path: ['services', 'n0', 'image'], value: 'node:v2' },
    ]);
}
