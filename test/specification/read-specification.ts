import { readFileSync } from 'node:fs';

/** The names and shapes that the specification defines, parsed from its text. */
const TEXT = readFileSync(new URL('./node-upgrade-rollout.md', import.meta.url), 'utf8');

const codesOf = (text: string) => [...text.matchAll(/`([^`]+)`/g)].map(([, code = '']) => code);

/** The text under a heading, up to the next heading. */
function section(heading: string): string {
  const found = TEXT.split(/^#{2,4} /m).find((part) => part.startsWith(`${heading}\n`));
  if (found === undefined) throw new Error(`The specification has no section "${heading}".`);
  return found;
}

/** The body rows of every Markdown table whose first column has this title. */
function rowsOf(text: string, firstColumn: string): string[][] {
  return (text.match(/(?:^\|.*\n)+/gm) ?? []).flatMap((table) => {
    const [header, , ...rows] = table
      .trimEnd()
      .split('\n')
      .map((line) =>
        line
          .split('|')
          .map((cell) => cell.trim())
          .slice(1, -1),
      );
    return header?.[0] === firstColumn ? rows : [];
  });
}

/** A database table is introduced by its name in bold and described up to the next table or heading. */
export const TABLES = [...TEXT.matchAll(/^\*\*`(\w+)`\*\* — ([\s\S]*?)(?=^\*\*`\w+`\*\* — |^#)/gm)].map(
  ([, table = '', text = '']) => ({
    table,
    columns: rowsOf(text, 'Column').flatMap(([names = '', type = '']) =>
      codesOf(names).map((column) => ({ table, column, type })),
    ),
    hasUniqueIndex: /^(?:Partial unique index|Unique constraint):/m.test(text),
  }),
);

/** Edges of the state diagrams. A diagram's bold title names one or more state machines; `[*]` is the start. */
export const TRANSITIONS = [...TEXT.matchAll(/^stateDiagram[\s\S]*?^```/gm)].flatMap((diagram) => {
  const title = [...TEXT.slice(0, diagram.index).matchAll(/^\*\*(.+?)\*\*/gm)].at(-1)?.[1] ?? '';
  const edges = [...diagram[0].matchAll(/^\s+(\S+) --> (\S+)/gm)];
  return title
    .split(' / ')
    .flatMap((name) => edges.map(([, from = '', to = '']) => ({ machine: /^\w+/.exec(name)?.[0] ?? name, from, to })));
});

/** States that the text adds to a diagram. */
export const EXTRA_STATES = [...TEXT.matchAll(/^`(\w+)` adds `(\w+)`/gm)].map(([, machine = '', state = '']) => ({
  machine,
  state,
}));

export const ENDPOINTS = rowsOf(section('Rollout Endpoints') + section('Rollout Group Endpoints'), 'Method').map(
  ([method = '', path = '']) => ({ method: method.replaceAll('`', ''), path: path.replaceAll('`', '') }),
);

const ACTIVITY = /\b(?:ResolveRolloutTargets|(?:Update|Finalize|Mark|Send|WaitFor|PreCheck)[A-Z]\w+)\b/g;
const WORKFLOWS = (section('RolloutWorkflow') + section('UpgradeNodeWorkflow')).replaceAll(/^\|.*$/gm, '');

export const ACTIVITIES = [...new Set(WORKFLOWS.match(ACTIVITY))];

export const METRICS = rowsOf(TEXT, 'Metric').map(([name = '', type = '', labels = '']) => ({
  name: name.replaceAll('`', ''),
  type: type.toLowerCase(),
  labels: labels.replaceAll('`', '').split(', '),
}));

export const EVENTS = [...new Set(codesOf(section('Notification Events')))];
