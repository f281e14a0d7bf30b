import { stringify } from 'yaml';

export const OUTPUT_FORMATS = ['table', 'json', 'yaml'] as const;
export type OutputFormat = (typeof OUTPUT_FORMATS)[number];

/** Renders a result as JSON or YAML exactly as the API returned it, or as text. */
export function renderOutput<Value>(format: OutputFormat, value: Value, text: (value: Value) => string): string {
  if (format === 'json') return `${JSON.stringify(value, null, 2)}\n`;
  if (format === 'yaml') return stringify(value);
  return text(value);
}
