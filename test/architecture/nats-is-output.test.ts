import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect, it } from 'vitest';
import { sourceFiles } from './read-imports.ts';

const SOURCE = resolve(import.meta.dirname, '../../packages/controlplane/src');

it('the control plane reads no message from NATS', () => {
  const users = sourceFiles(SOURCE)
    .filter((path) => !path.endsWith('.test.ts'))
    .map((path) => readFileSync(path, 'utf8'))
    .filter((text) => /from '(@nats-io\/|.*\/nats-connection\.ts)/.test(text))
    .join('\n');
  expect(users).toContain('.publish(');
  expect(users.match(/\.(subscribe|consumers|request|requestMany|getMessage)\b/g)).toBeNull();
});
