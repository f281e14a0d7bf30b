import { expect, it } from 'vitest';
import { ApiClient } from './api-client.ts';

function refusingOnce(code) {
  const keys = [];
  const fetch = async (_url, { headers }) => {
    keys.push(headers['idempotency-key']);
    const problem = {
      type: `urn:hoodcloud:problem:${code}`,
      title: 'Unavailable',
      status: 503,
      code,
      detail: 'Not now.',
    };
    return keys.length > 1 ? Response.json({ id: 1 }) : Response.json(problem, { status: 503 });
  };
  const api = new ApiClient({ url: 'http://api', apiKey: 'k' }, { fetch, interrupted: new AbortController().signal });
  return { api, keys };
}

it('repeats a request that an overloaded API has shed, with the same idempotency key', async () => {
  const { api, keys } = refusingOnce('overloaded');
  expect(await api.post('/start')).toEqual({ id: 1 });
  expect(keys).toEqual([expect.any(String), keys[0]]);
});

it('does not repeat one that may have been carried out', async () => {
  await expect(refusingOnce('database_unavailable').api.post('/start')).rejects.toThrow('Not now.');
});
