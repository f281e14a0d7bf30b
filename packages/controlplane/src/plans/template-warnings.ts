import type { StoredConfigChange } from '../config-rendering/stored-config-change.ts';

const ACTION = /\{\{[\s\S]*?\}\}/g;
const COMMENT = /^\{\{-?\s*\/\*/;
/** A lone dot or dollar, as in `range $name, $value := .`, which may read every variable. */
const ALL_VARIABLES = /\b(?:range|with|print\w*)\b[^}]*[\s(=][.$][\s)}|-]/;

/** Points out mistakes that render without an error, but not as the author meant. */
export function templateWarnings(
  changes: readonly Pick<StoredConfigChange, 'path' | 'template' | 'text' | 'overrides'>[],
): string[] {
  return changes.flatMap(({ path, template, text, overrides }) => [
    ...unreadOverrides(text, Object.keys(overrides)).map(
      (name) => `The override "${name}" for ${path} has no effect: ${template} does not read it. Check its spelling.`,
    ),
    ...(text.startsWith('\uFEFF')
      ? [`${template} starts with a byte order mark, which is written to ${path}. Many parsers refuse it.`]
      : []),
  ]);
}

function unreadOverrides(text: string, names: readonly string[]): string[] {
  const actions = (text.match(ACTION) ?? []).filter((action) => !COMMENT.test(action)).join('\n');
  if (ALL_VARIABLES.test(actions)) return [];
  const fields = new Set([...actions.matchAll(/\.([\p{L}\p{N}_]+)/gu)].map(([, name]) => name));
  // A name that is not an identifier is read with `index . "name"`.
  return names.filter(
    (name) => !fields.has(name) && !['"', '`'].some((quote) => actions.includes(quote + name + quote)),
  );
}
