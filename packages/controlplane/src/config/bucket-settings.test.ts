import { expect, it } from 'vitest';
import { readConfig } from './config.ts';

const read = (env: NodeJS.ProcessEnv) => readConfig({ DATABASE_URL: 'postgres://db/name', ...env }).configBucket;

it.each([
  ['s3://fleet', ''],
  ['s3://fleet/', ''],
  ['s3://fleet/a/b', 'a/b/'],
  ['s3://fleet/a/b/', 'a/b/'],
])('%s needs no directory and has the prefix %j', (url, prefix) => {
  expect(read({ HOODCLOUD_CONFIG_S3_URL: url })).toMatchObject({ bucket: 'fleet', prefix, pathStyle: false });
});

it('uses path style with an endpoint, unless told otherwise', () => {
  const env = { HOODCLOUD_CONFIG_S3_URL: 's3://fleet', HOODCLOUD_CONFIG_S3_ENDPOINT: 'http://127.0.0.1:9000' };
  expect(read(env)?.pathStyle).toBe(true);
  expect(read({ ...env, HOODCLOUD_CONFIG_S3_PATH_STYLE: 'false' })?.pathStyle).toBe(false);
});

it.each([
  [{ HOODCLOUD_CONFIG_S3_URL: 'https://fleet' }, 'must be s3://BUCKET'],
  [{ HOODCLOUD_CONFIG_S3_URL: 's3://fleet', AWS_ACCESS_KEY_ID: 'key' }, 'belong together'],
  [{ HOODCLOUD_CONFIG_DIR: '/c', HOODCLOUD_CONFIG_S3_ENDPOINT: 'http://127.0.0.1:9000' }, 'needs a bucket'],
])('refuses %j', (env, error) => {
  expect(() => read(env)).toThrow(error);
});
