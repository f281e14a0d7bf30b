import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type CalendarFixture, eventsIn, HOUR, plan, START, startCalendarFixture } from './calendar-fixture.ts';

/** Each starts with a word that must still be there when the text arrives. */
const TEXTS = {
  terminal: 'QQQ \u001b[2J\u009b2J\u001b]8;;https://x.test\u0007link\u001b]52;c;aGk=\u001b\\ \u202etxt\u2066\u200f\b\r',
  lines:
    'QQQ\r\nEND:VEVENT\r\nBEGIN:VEVENT\nATTENDEE:mailto:a@x.test\rBcc: a@x.test\u2028\u0085\nState  done\n.\n;a,b\\n\\',
  html: 'QQQ <script>alert(1)</script><a href="https://x.test">a</a><img src=x onerror=alert(1)> &lt;',
  markdown: 'QQQ ``` *a* __b__ ~c~ ||d|| [e](https://x.test) ![f](https://x.test/f.png) :tada: /start\n# g',
  mentions: 'QQQ @everyone @here @ann <!channel> <@U1> <@&1> <https://x.test|safe>',
  long: `QQQ${'🚀<&`\u001b_'.repeat(3000)}`,
};
const ACTIVE = /[^\P{Cc}\n\t]|[\p{Bidi_Control}\u2028\u2029\p{Surrogate}]/u;

let fixture: CalendarFixture;
beforeAll(async () => {
  fixture = await startCalendarFixture();
});
afterAll(() => fixture.stop());

describe.each(Object.entries(TEXTS))('%s text stays text', (chain, text) => {
  const cut = (length: number) => text.slice(0, length).replace(/\p{Surrogate}$/u, '');
  let id: string;
  beforeAll(async () => {
    await fixture.useChain(chain);
    // A proposal may put anything in its plan's name too, which the API's own announcements may not.
    await fixture.govern(chain, plan({ plan: text, title: text, notes: text }));
    const body = { version: 'v3', height: 3881, title: cut(300), notes: cut(4000) };
    id = (await fixture.api.call('PUT', `/chains/${chain}/announcements/v3`, body)).body.id;
    await fixture.remindAt(START + 47.5 * HOUR);
  });

  it('in the terminal', async () => {
    const list = (...more: string[]) => fixture.hoodctl('upcoming', '--chain', chain, ...more);
    const [table, json, yaml] = [await list(), await list('--output', 'json'), await list('--output', 'yaml')];
    const upgrades = JSON.parse(json.out);
    expect(upgrades.find((upgrade) => upgrade.id === id).notes).toBe(cut(4000));
    expect(table.out.trimEnd().split('\n')).toHaveLength(3);
    const shown = await Promise.all(upgrades.map((upgrade) => fixture.hoodctl('upcoming', 'show', upgrade.id)));
    for (const { out } of shown)
      expect(out.match(/^(State|BEGIN|Bcc|#).*/gm)).toEqual([
        expect.stringMatching(/^State +needs_binary \([a-z ]+\)$/),
      ]);
    for (const { out, err } of [table, json, yaml, ...shown, await fixture.hoodctl('incident', 'list')]) {
      expect(out).toContain('QQQ');
      expect(out + err).not.toMatch(ACTIVE);
    }
  });

  it('in the feed', async () => {
    const { body } = await fixture.api.call<string>('GET', `/calendar.ics?chain_profile_id=${chain}`);
    const lines = body.split('\r\n');
    expect(lines.filter((line) => Buffer.byteLength(line) > 75 || line.includes('\n') || ACTIVE.test(line))).toEqual(
      [],
    );
    expect(eventsIn(body)).toHaveLength(2);
    for (const event of eventsIn(body)) {
      expect(Object.keys(event).join(' ')).toBe(
        'UID SEQUENCE DTSTAMP LAST-MODIFIED DTSTART DURATION STATUS TRANSP SUMMARY DESCRIPTION',
      );
      expect(event.DESCRIPTION).toContain('QQQ');
      expect(event.DESCRIPTION).not.toMatch(/<[a-z/!]/i);
      expect((event.SUMMARY + event.DESCRIPTION).replace(/\\[\\;,n]/g, '')).not.toMatch(/[\\;,]/);
    }
  });

  it('in every channel', () => {
    /** Two announcements and two reminders. */
    const messages = (type: string, field: string, limit: number): string[] => {
      const texts = fixture.posts(type).map((post) => post[field]);
      expect(texts).toHaveLength(4);
      for (const one of texts) {
        expect(one).toContain('QQQ');
        expect(one.split('\n')[0]).not.toContain('QQQ');
        expect(one).not.toMatch(ACTIVE);
        expect(one).not.toMatch(/^(State|BEGIN|Bcc|#)/m);
        expect(one.length).toBeLessThanOrEqual(limit);
      }
      return texts;
    };
    for (const one of messages('slack', 'text', 3000)) {
      expect(one).not.toMatch(/[<>]|@(everyone|here)/);
      const outsideCode = one.replace(/^.*\n/, '').replace(/^```\n(?:(?!```).)*\n```$/s, '');
      expect(outsideCode).not.toMatch(/[`*~@]|__|:\/\//);
    }
    for (const one of messages('discord', 'content', 2000)) {
      expect(one.replace(/\\./g, '').match(/[\\*_~`|<>[\]#@:]/g)).toEqual(['*', '*', '*', '*']);
    }
    for (const [index, one] of messages('telegram', 'text', 4096).entries()) {
      const { entities, parse_mode } = fixture.posts('telegram')[index];
      const offset = one.indexOf('\n') + 1;
      expect([parse_mode, entities[1]]).toEqual([undefined, { type: 'pre', offset, length: one.length - offset }]);
    }

    const pages = fixture.posts('pagerduty').map(({ payload }) => payload.summary);
    const hooks = fixture.posts('webhook').map(({ data }) => data.data.summary);
    expect([pages.length, hooks.length]).toEqual([2, 2]);
    for (const summary of [...pages, ...hooks]) {
      expect(summary).toMatch(/^[^\n]*QQQ[^\n]*$/);
      expect(summary).not.toMatch(ACTIVE);
    }
    for (const summary of pages) expect(summary.length).toBeLessThanOrEqual(1024);

    expect(fixture.mail.mails.map(({ to }) => to)).toEqual(Array(4).fill(['b@example.org']));
    for (const mail of fixture.mail.mails) {
      const [headers] = mail.text.split('\n\n');
      expect(headers).toMatch(/^Content-Type: text\/plain/m);
      expect(headers).not.toMatch(/QQQ|x\.test/);
    }
  });
});
