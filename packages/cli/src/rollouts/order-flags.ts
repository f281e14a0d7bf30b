import type { CreateRolloutInput } from '@hoodcloud/contracts/http/rollout-requests';
import { InvalidArgumentError } from 'commander';

type Labels = Readonly<Record<string, string>>;
type Batches = NonNullable<CreateRolloutInput['batches']>;

/** `zone=eu`, added to those given before. */
export function labels(text: string, before: Labels = {}): Labels {
  const at = text.indexOf('=');
  if (at < 1) throw new InvalidArgumentError('It must be label=value.');
  return { ...before, [text.slice(0, at)]: text.slice(at + 1) };
}

/** `zone=eu`, `zone=eu:2` or `zone=eu,tier=1:50%`, added to the batches given before. */
export function namedBatch(text: string, before: Batches = []): Batches {
  const [, selector = '', size] = /^(.*?)(?::(\d+(?:\.\d+)?%?))?$/.exec(text) ?? [];
  const selected = selector.split(',').reduce<Labels>((found, label) => labels(label, found), {});
  if (size === undefined) return [...before, { selector: { labels: selected } }];
  const percent = size.endsWith('%');
  const value = Number(percent ? size.slice(0, -1) : size);
  if (!percent && !Number.isInteger(value))
    throw new InvalidArgumentError('The batch size must be a whole number or a percentage, e.g. 2 or 50%.');
  return [...before, { selector: { labels: selected }, ...(percent ? { percent: value } : { count: value }) }];
}

/** Parses `1:2:50`: start with 1 node, double each batch, up to 50. The maximum is optional. */
export function ramp(text: string): NonNullable<CreateRolloutInput['ramp']> {
  const [, start, factor, max] = /^(\d+):(\d+(?:\.\d+)?)(?::(\d+))?$/.exec(text) ?? [];
  if (start === undefined || factor === undefined) {
    throw new InvalidArgumentError('It must be start:factor or start:factor:max, e.g. 1:2:50.');
  }
  return { start: Number(start), factor: Number(factor), ...(max !== undefined && { max: Number(max) }) };
}

type FailureClasses = NonNullable<CreateRolloutInput['failure_classes']>;

/** Adds `artifact=0` to the earlier limits. Classes that are not given keep the server's default. */
export function failureLimit(text: string, before: FailureClasses = {}): FailureClasses {
  const [, kind, count] = /^(artifact|infrastructure|state)=(\d+)$/.exec(text) ?? [];
  if (kind === undefined) throw new InvalidArgumentError('It must be artifact=n, infrastructure=n or state=n.');
  return { ...before, [kind]: Number(count) };
}
