/** Writes docs/reference/import-defects.md: the problems that `hoodctl import` can find in a release announcement. */
import { IMPORT_ERRORS, IMPORT_WARNINGS } from '@hoodcloud/domain/release/import/import-defects';
import { code, generatedBy, table, writePage } from './markdown.ts';

const defects = (listed: Record<string, { sentence: string; advice: string }>) =>
  table(
    ['Code', 'Message', 'What to do'],
    Object.entries(listed).map(([name, { sentence, advice }]) => [code(name), sentence, advice]),
  );

writePage('reference/import-defects.md', [
  '# Import defects',
  generatedBy('import-defects', 'packages/domain/src/release/import/import-defects.ts'),
  `\`hoodctl import\` builds a [manifest](../guides/manifests.md) from a project's release announcement and reports each
problem with its file and field. The codes are stable; \`--output json\` lists them in \`defects[].code\`.`,
  '## Errors',
  'No manifest is written. An error that affects only a platform you are not importing is reported, but does not stop the import.',
  defects(IMPORT_ERRORS),
  '## Warnings',
  'The import continues.',
  defects(IMPORT_WARNINGS),
]);
