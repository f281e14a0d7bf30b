import { checksumOf, insertNode } from '@hoodcloud/testkit/rows';
import { expect, it, onTestFinished } from 'vitest';
import { ApiFixture, TEST_PROFILE } from '../testing/http/api-fixture.ts';

it('a plan for the sentries alone warns if a validator has only one', async () => {
  const api = await ApiFixture.create();
  onTestFinished(() => api.dispose());
  await api.writeConfig('testchain/profile.yaml', TEST_PROFILE);
  const request = {
    ...{ chain_profile_id: 'testchain', node_type: 'sentry', binary_name: 'cometbft', strategy: 'rolling' },
    ...{
      target_version: 'v2.0.0',
      target_binary_url: 'http://127.0.0.1:1/v2',
      target_binary_checksum: checksumOf('b'),
    },
  };
  const warned = [];
  for (const nodeType of ['sentry', 'validator', 'sentry']) {
    await insertNode(api.database.db, { node_type: nodeType });
    const { body } = await api.call('POST', '/rollouts/plan', request);
    warned.push(body.warnings.join().includes('is the only sentry'));
  }
  expect(warned).toEqual([false, true, false]);
});
