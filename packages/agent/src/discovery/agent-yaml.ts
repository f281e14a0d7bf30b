import { Document, isMap, isScalar, isSeq, visit } from 'yaml';
import { quoted } from '../config-edits/formats/config-syntax.ts';
import { safeLine } from './discovery-text.ts';
import type { DiscoveredNode, Discovery } from './rules/findings.ts';

const HEADER = ' Written from what was found on this host. `hoodcloud-agent doctor` checks it after an edit.';

/**
 * The text of agent.yaml. A single node is written as the top-level `components`. It may hold an RPC password.
 * @param base the other top-level fields, which come first
 */
export function agentYamlText({ nodes }: Pick<Discovery, 'nodes'>, base: Readonly<Record<string, unknown>>): string {
  const entries = ({ components }: DiscoveredNode) => components.map(({ config }) => config);
  const [only] = nodes.length === 1 ? nodes : [];
  const found = only
    ? { components: entries(only) }
    : { nodes: nodes.map((node) => ({ name: node.name, components: entries(node) })) };
  const document = new Document({ ...base, ...found }, { aliasDuplicateObjects: false });
  document.commentBefore = HEADER;
  for (const [index, node] of nodes.entries()) {
    const path = only ? ['components'] : ['nodes', index, 'components'];
    const list = document.getIn(path);
    for (const [at, { version, preset }] of node.components.entries()) {
      const entry = isSeq(list) ? list.items[at] : null;
      const facts = [
        `chain ${node.chainId}`,
        `type ${node.nodeType}`,
        preset && `preset ${preset}`,
        version && `found at ${version}`,
      ];
      if (isMap(entry)) entry.commentBefore = ` ${safeLine(facts.filter(Boolean).join(', '))}`;
    }
  }
  // The library leaves some control characters unescaped, and they would act on the terminal of whoever prints the file.
  visit(document, (_, node) => {
    if (isScalar(node) && typeof node.value === 'string' && /[^\x20-\x7e]/.test(node.value)) node.type = 'QUOTE_DOUBLE';
  });
  const text = document.toString({ lineWidth: 0, doubleQuotedAsJSON: true });
  return text.replace(/[\u007f-\u009f\u2028\u2029\ufeff]/g, (character) => quoted(character).slice(1, -1));
}
