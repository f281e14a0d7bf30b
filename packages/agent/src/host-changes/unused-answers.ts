import type { AgentConfig, ComponentConfig } from '../config/agent-config.ts';
import { safeLine } from '../discovery/discovery-text.ts';
import type { Service } from '../discovery/facts/host-facts.ts';
import type { Answers } from '../discovery/rules/findings.ts';
import { type HostChanges, isListed, REFRESH, serviceNames } from './host-change.ts';

const JOINED = `the node has already joined. To join it again, first run: ${REFRESH} --remove`;

/**
 * A warning for each answer that has no effect on a host that has joined. It is no error, because the line that a host
 * joined with may be run again.
 */
export function unusedAnswers(
  nodes: readonly AgentConfig[],
  services: readonly Service[],
  { changed, added }: HostChanges,
  { values = {}, chain, nodeType }: Answers = {},
): string[] {
  const isOf = (name: string, one: ComponentConfig): boolean => serviceNames(one).some((own) => isListed([name], own));
  const nodeOf = (name: string) => nodes.find(({ components }) => components.some((one) => isOf(name, one)));
  const whyUnused = (name: string, field: string, value: string): string | null => {
    const node = nodeOf(name);
    const component = node?.components.find((one) => isOf(name, one));
    if (node === undefined || component === undefined) {
      return services.some((one) => isListed([name], one.name)) ? null : `there is no service ${name}.`;
    }
    if (field === 'part_of' && value !== 'none') {
      const isKnown = nodeOf(value) !== undefined || added.some(({ service }) => isListed([value], service));
      return isKnown ? null : `${value} is not in agent.yaml.`;
    }
    if (field === 'part_of') return isOf(name, node.components[0] ?? component) ? null : `${JOINED} ${name}`;
    if (field === 'include' && value === 'yes') return null;
    if (['include', 'client', 'chain', 'type'].includes(field)) return `${JOINED} ${name}`;
    const isFixed = changed.some((one) => one.component === component.binary_name && one.fix !== undefined);
    if (isFixed || settingsOf(component, field).includes(value)) return null;
    return 'the host does not contradict agent.yaml there. To change that setting, edit the file and restart the agent.';
  };
  const forAll = added.some(({ node }) => node === null) ? null : `${JOINED} SERVICE`;
  return [
    ...Object.entries(values).map(([id, value]) => {
      const at = id.lastIndexOf(':');
      return [`--answer ${id}=${value}`, whyUnused(id.slice(0, at), id.slice(at + 1), value)];
    }),
    [`--chain ${chain}`, chain && forAll],
    [`--node-type ${nodeType}`, nodeType && forAll],
  ].flatMap(([flag, why]) => (why ? safeLine(`Warning: ${flag} was not used: ${why}`) : []));
}

/** The answers to a field that a component already agrees with. */
function settingsOf(component: ComponentConfig, field: string): (string | null | undefined)[] {
  const { install_path, data_dir, metrics_url, endpoints = {}, runtime } = component;
  if (field === 'install_path') return [install_path];
  if (field === 'metrics') return [metrics_url ?? 'none'];
  if (field === 'data_dir') {
    const units = runtime.type === 'systemd' ? (runtime.additional_units ?? []) : [];
    return [data_dir, ...units.map((one) => one.data_dir)];
  }
  const found = Object.entries(endpoints).flatMap(([name, { url, auth }]) => {
    if (field === 'token_file') return auth && 'token_file' in auth ? auth.token_file : [];
    return name.startsWith(field) ? url : [];
  });
  return found.length > 0 ? found : ['none'];
}
