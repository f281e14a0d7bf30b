import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../bootstrap/paths.mjs';

const CONTRACTS = join(ROOT, 'packages/contracts');
const METHODS = ['get', 'put', 'post', 'delete', 'options', 'head', 'patch', 'trace'];
/** Keywords whose values are data, in which a key named `properties` is not a schema. */
const DATA_KEYWORDS = ['default', 'const', 'enum', 'example', 'examples'];

/** Lists the operations, parameters and fields of the OpenAPI document and the file schemas that lack a description. */
export async function findMissingDescriptions(contracts = CONTRACTS) {
  const schemas = readdirSync(join(contracts, 'schemas')).map((name) => `schemas/${name}`);
  const missing = ['openapi.json', ...schemas].flatMap((file) =>
    undescribed(JSON.parse(readFileSync(join(contracts, file), 'utf8'))).map((place) => `${file}: ${place}`),
  );
  if (missing.length === 0) return undefined;
  return `These have no description. Add one in the source, then run npm run generate:\n${missing.join('\n')}`;
}

function undescribed(document) {
  const resolve = (ref) =>
    ref
      .split('/')
      .slice(1)
      .reduce((node, key) => node?.[key], document);

  /** A reference, nullable or not, is described if its target is. */
  function isDescribed(node) {
    if (node?.description?.trim()) return true;
    if (node?.$ref) return isDescribed(resolve(node.$ref));
    const variants = (node?.anyOf ?? node?.oneOf ?? node?.allOf ?? []).filter(({ type }) => type !== 'null');
    return variants.length === 1 && isDescribed(variants[0]);
  }

  function properties(node, path) {
    if (typeof node !== 'object' || node === null) return [];
    return Object.entries(node).flatMap(([key, value]) => {
      // Under `responses`, `default` is a status code.
      if (DATA_KEYWORDS.includes(key) && path.at(-1) !== 'responses') return [];
      if (key !== 'properties') return properties(value, [...path, key]);
      return Object.entries(value).flatMap(([name, schema]) => [
        ...(isDescribed(schema) ? [] : [`property ${[...path, name].join('.')}`]),
        ...properties(schema, [...path, name]),
      ]);
    });
  }

  const parameters = (owner, name) =>
    (owner.parameters ?? []).filter((one) => !isDescribed(one)).map((one) => `parameter ${one.name} of ${name}`);

  const operations = Object.entries(document.paths ?? {}).flatMap(([path, item]) => [
    ...parameters(item, path),
    ...METHODS.filter((method) => method in item).flatMap((method) => {
      const name = `${method.toUpperCase()} ${path}`;
      return [...(isDescribed(item[method]) ? [] : [`operation ${name}`]), ...parameters(item[method], name)];
    }),
  ]);
  return [...operations, ...properties(document, [])];
}
