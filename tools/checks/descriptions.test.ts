import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { findMissingDescriptions } from './descriptions.mjs';

/** Checks two small documents in which everything is described except `missing`. */
async function check(missing: string, description?: string) {
  const text = (name: string) => ({ description: name === missing ? description : 'Text.' });
  const body = { properties: { force: text('force') }, example: { properties: { not: 'a schema' } } };
  const post = {
    ...text('operation'),
    parameters: [{ name: 'id', in: 'path', ...text('parameter') }],
    requestBody: { content: { json: { schema: body } } },
  };
  const owner = { anyOf: [{ $ref: '#/components/schemas/Owner' }, { type: 'null' }] };
  const schemas = { Node: { properties: { owner, description: text('description') } }, Owner: text('reference') };
  const hooks = { ...text('hooks'), items: { oneOf: [{ properties: { default: text('nested') } }] } };

  const directory = mkdtempSync(join(tmpdir(), 'hoodcloud-descriptions-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  mkdirSync(join(directory, 'schemas'));
  const write = (file: string, document: object) => writeFileSync(join(directory, file), JSON.stringify(document));
  write('openapi.json', { paths: { '/a': { post } }, components: { schemas } });
  write('schemas/file.json', { properties: { hooks } });
  return (await findMissingDescriptions(directory))?.split('\n').slice(1);
}

it('passes when everything is described', async () => {
  expect(await check('nothing')).toBeUndefined();
});

it.each([
  ['operation', 'openapi.json: operation POST /a'],
  ['parameter', 'openapi.json: parameter id of POST /a'],
  ['force', 'openapi.json: property paths./a.post.requestBody.content.json.schema.force'],
  ['description', 'openapi.json: property components.schemas.Node.description'],
  ['reference', 'openapi.json: property components.schemas.Node.owner'],
  ['hooks', 'schemas/file.json: property hooks'],
  ['nested', 'schemas/file.json: property hooks.items.oneOf.0.default'],
])('finds a missing or blank description: %s', async (missing, finding) => {
  expect(await check(missing)).toEqual([finding]);
  expect(await check(missing, ' ')).toEqual([finding]);
});
