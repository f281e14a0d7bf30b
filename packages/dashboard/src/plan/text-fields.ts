import { parseBatch, parseFailureLimit, parseLabels, parseRamp } from '@hoodcloud/contracts/http/order-text';
import { parseWeeklyWindow } from '@hoodcloud/domain/time/weekly-window';

/** An input whose text becomes one field of the request. An empty one is not sent. */
interface TextField {
  /** Null if the text has another form. */
  readonly parse: (text: string) => unknown;
  /** What to tell the user then. */
  readonly form: string;
}

function number(least: number, most: number, isWhole: boolean, toRequest = (value: number) => value): TextField {
  return {
    parse: (text) => {
      const value = Number(text);
      return value >= least && value <= most && (!isWhole || Number.isInteger(value)) ? toRequest(value) : null;
    },
    form: `It must be a ${isWhole ? 'whole ' : ''}number from ${least} to ${most}.`,
  };
}

function each<Item>(separator: string, parse: (text: string) => Item | null): (text: string) => Item[] | null {
  return (text) => {
    const parts = text.split(separator).filter((part) => part.trim() !== '');
    const items = parts.flatMap((part) => parse(part.trim()) ?? []);
    return items.length === parts.length ? items : null;
  };
}

const COUNT = number(1, 100_000, true);
const LOCAL_TIME: TextField = {
  parse: (text) => (Number.isNaN(Date.parse(text)) ? null : new Date(text).toISOString()),
  form: 'It must be a date and a time.',
};

/** The text inputs of the rollout and group forms, by the name of their request field. */
const TEXT_FIELDS = {
  batch_size: COUNT,
  canary_size: COUNT,
  max_in_flight: COUNT,
  min_attempted: COUNT,
  max_failures: number(0, 100_000, true),
  failure_threshold: number(0, 100, false, (percent) => percent / 100),
  health_wait_ms: number(0, 86_400, false, (seconds) => Math.round(seconds * 1000)),
  gate_timeout_ms: number(0, 10_080, false, (minutes) => Math.round(minutes * 60_000)),
  start_at_height: { ...number(1, Number.MAX_SAFE_INTEGER, true), form: 'It must be a block height.' },
  start_at: LOCAL_TIME,
  deadline: LOCAL_TIME,
  windows: {
    parse: each('\n', parseWeeklyWindow),
    form: 'Each line must be days, times and a time zone: mon-fri 22:00-04:00 Europe/Berlin.',
  },
  batches: {
    parse: each('\n', parseBatch),
    form: 'Each line must be labels and an optional size: zone=eu:2 or zone=us:50%.',
  },
  ramp: { parse: parseRamp, form: 'It must be start:factor or start:factor:max, such as 1:2:50.' },
  canary_selector: {
    parse: (text) => {
      const labels = parseLabels(text);
      return labels && { labels };
    },
    form: 'It must be labels, such as zone=eu, tier=1.',
  },
  failure_classes: {
    parse: (text) => {
      const limits = each(',', parseFailureLimit)(text);
      return limits && Object.assign({}, ...limits);
    },
    form: 'It must be limits such as artifact=0, infrastructure=3, state=0.',
  },
  acknowledge_quorum_share: { parse: (text) => text, form: '' },
} as const satisfies Record<string, TextField>;

export type TextFieldName = keyof typeof TEXT_FIELDS;
/** What the user has typed. */
export type Texts = Readonly<Partial<Record<TextFieldName, string>>>;

/** Whether a request field has a text input. */
export function isTextField(name: string): name is TextFieldName {
  return Object.hasOwn(TEXT_FIELDS, name);
}

/** The request fields that the texts give, and a message for each text that is malformed. */
export function readTexts(texts: Texts): { fields: Record<string, unknown>; problems: Record<string, string> } {
  const fields: Record<string, unknown> = {};
  const problems: Record<string, string> = {};
  for (const [name, text = ''] of Object.entries(texts)) {
    if (!isTextField(name) || text.trim() === '') continue;
    const value = TEXT_FIELDS[name].parse(text.trim());
    if (value === null) problems[name] = TEXT_FIELDS[name].form;
    else fields[name] = value;
  }
  return { fields, problems };
}
