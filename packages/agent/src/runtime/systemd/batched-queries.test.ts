import { expect, it } from 'vitest';
import { BatchedQueries } from './batched-queries.ts';

/** A systemd that describes every unit by its name and how often it was asked. */
function systemd(refused: readonly string[] = []) {
  const calls: (readonly string[])[] = [];
  const looks = new BatchedQueries(async (units) => {
    calls.push(units);
    const bad = units.find((unit) => refused.includes(unit));
    if (bad !== undefined) return { code: 1, stdout: '', stderr: `${bad} is not valid` };
    const named = units.flatMap((unit) => (unit === '*.service' ? ['a.service', 'b.service'] : [unit]));
    return { code: 0, stdout: named.map((unit) => `Id=${unit}\nCall=${calls.length}\n`).join('\n'), stderr: '' };
  });
  return { calls, looks };
}

it('queries all concurrently polled units in one call, and gives each its own result', async () => {
  const { calls, looks } = systemd();
  const units = ['a.service', 'b.service', 'a.service', 'c.service'];
  const answers = await Promise.all(units.map((unit) => looks.of(unit)));
  expect(calls).toEqual([['a.service', 'b.service', 'c.service']]);
  expect(answers.map(({ stdout }) => /Id=(.*)/.exec(stdout)?.[1])).toEqual(units);
});

it('never uses a call that started before the query', async () => {
  const { calls, looks } = systemd();
  const first = looks.of('a.service');
  await Promise.resolve(); // the call is under way now
  const [one, two] = await Promise.all([first, looks.of('a.service')]);
  expect(one.stdout).toContain('Call=1');
  expect(two.stdout).toContain('Call=2');
  expect((await looks.of('a.service')).stdout).toContain('Call=3');
  expect(calls).toHaveLength(3);
});

it('does not fail other queries when systemd refuses one unit', async () => {
  const { looks } = systemd(['bad@.service']);
  const [good, bad] = await Promise.all([looks.of('a.service'), looks.of('bad@.service')]);
  expect(good).toMatchObject({ code: 0, stdout: expect.stringContaining('Id=a.service') });
  expect(bad).toEqual({ code: 1, stdout: '', stderr: 'bad@.service is not valid' });
});

it('queries units separately when the results are not one per unit', async () => {
  const { looks } = systemd();
  const [, own] = await Promise.all([looks.of('*.service'), looks.of('c.service')]);
  expect(own.stdout).toMatch(/^Id=c.service\nCall=\d\n$/);
});

it('fails every query of a call that got no response, and no later one', async () => {
  const answers = [
    Promise.reject(new Error('systemd does not answer')),
    Promise.resolve({ code: 0, stdout: 'Id=a', stderr: '' }),
  ];
  const looks = new BatchedQueries(() => answers.shift() ?? Promise.reject(new Error('asked too often')));
  const settled = await Promise.allSettled([looks.of('a.service'), looks.of('b.service')]);
  expect(settled.map(({ status }) => status)).toEqual(['rejected', 'rejected']);
  expect(await looks.of('a.service')).toMatchObject({ code: 0 });
});
