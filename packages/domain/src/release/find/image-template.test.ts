import { expect, it } from 'vitest';
import { imageTemplateOf } from './image-template.ts';

it.each([
  [['bitcoin/bitcoin:29.1-alpine'], 'bitcoin/bitcoin:{version}-alpine'],
  [['host:5000/a/b:v1.2.3', `host:5000/a/b:v1.2.4@sha256:${'a'.repeat(64)}`], 'host:5000/a/b:v{version}'],
  [['a/b:multiarch-v1.2.3'], 'a/b:multiarch-v{version}'],
  [['a/b:v1.2.3', 'other/b:v1.2.3'], null],
  [['a/b:v1.2.3', null], null],
  [['a/b:latest'], null],
  [['a/b:v1.2.3-hotfix'], null],
  [['local:v1.2.3'], null],
  [[], null],
])('containers of %j are upgraded to %s', (images, template) => {
  expect(imageTemplateOf(images)).toBe(template);
});
