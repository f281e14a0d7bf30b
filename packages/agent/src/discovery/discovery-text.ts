import { maskUrlSecrets } from '@hoodcloud/domain/release/masked-urls';
import { oneLine } from '@hoodcloud/domain/text/printable';
import { UNKNOWN } from './commands/shell-words.ts';
import type { DiscoveredComponent, Discovery, HealthSource, Layout, Question } from './rules/findings.ts';

const LAYOUTS: Readonly<Record<Layout, string>> = {
  file: 'binary',
  files: 'binary with companion files',
  package: 'Debian package',
  link: 'binary behind a symbolic link',
  directory: 'release directory',
  cosmovisor: 'Cosmovisor',
  image: 'container image',
  compose: 'image of a Compose service',
};

/** What was found, then the open questions, each with the flag that answers it. */
export function describeDiscovery({ nodes, questions, notes }: Discovery): string {
  const sections = [
    ...nodes.map(({ chainId, nodeType, components }) => [
      `Node of type ${nodeType} on the chain ${chainId}`,
      ...components.flatMap(componentLines),
    ]),
    nodes.length + questions.length === 0 ? ['No nodes found. To name a unit or container: --only SERVICE'] : [],
    notes.map((note) => `Note: ${note}`),
    ...questions.map(questionLines),
  ];
  return sections
    .filter((lines) => lines.length > 0)
    .map((lines) => lines.map(safeLine).join('\n'))
    .join('\n\n');
}

/** The findings without the passwords that agent.yaml needs. */
export function discoveryJson(discovery: Discovery): string {
  const masked = (key: string, value: unknown): unknown => {
    if (typeof value !== 'string') return value;
    return key === 'password' ? '***' : safeLine(value);
  };
  return JSON.stringify(discovery, masked, 2);
}

/** Text from the host as one harmless line. */
export function safeLine(text: string): string {
  return oneLine(maskUrlSecrets(text.replaceAll(UNKNOWN, '…')));
}

export function isRefusal({ choices }: Question): boolean {
  return choices?.join() === 'no';
}

function componentLines({ name, preset, version, layout, services, config, health }: DiscoveredComponent): string[] {
  const row = (label: string, value: string): string => `    ${label.padEnd(10)} ${value}`;
  return [
    `  ${name} ${version ?? '(version unknown)'}, ${preset === null ? 'no preset' : `preset ${preset}`}`,
    row('service', services.map((one) => `${one.name}${one.running ? '' : ' (not running)'}`).join(', ')),
    row('release', config.install_path === undefined ? LAYOUTS[layout] : `${config.install_path} (${LAYOUTS[layout]})`),
    row('data', config.data_dir),
    ...Object.entries(config.endpoints ?? {}).map(([label, { url }]) => row(label, url)),
    ...(config.metrics_url === undefined ? [] : [row('metrics', config.metrics_url)]),
    ...(health === undefined ? [] : [row('health', healthText(health))]),
  ];
}

function healthText({ like, page, ...values }: HealthSource): string {
  if (like !== undefined) return `the probes of the preset ${like}`;
  return `${Object.values(values).join(', ')}${page === undefined ? '' : ` from GET ${page}`}`;
}

function questionLines(question: Question): string[] {
  const { id, text, choices, suggestion } = question;
  if (isRefusal(question)) {
    return [
      `Cannot manage: ${text}`,
      `  To continue without it: --skip ${shellWord(id.slice(0, id.lastIndexOf(':')))}`,
    ];
  }
  return [
    `Question: ${text}`,
    ...(choices === undefined ? [] : [`  Choices: ${choices.join(', ')}`]),
    `  ${suggestion === undefined ? 'Answer with' : 'Answer with, for example'}: --answer ${shellWord(`${id}=${suggestion ?? 'VALUE'}`)}`,
  ];
}

/** The flag is meant to be pasted into a shell. */
function shellWord(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;
}
