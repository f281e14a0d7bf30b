import { numberOf, type ProbeResponse, parseJsonPath, selectJson } from '@hoodcloud/domain/health/probe-value';
import { ProbeFailure } from './http-exchange.ts';
import { statusFailure } from './json-request.ts';

export function lacksRoute({ status }: ProbeResponse): boolean {
  return status === 404 || status === 405 || status === 501;
}

export function bodyOf(response: ProbeResponse): unknown {
  if (response.status !== 200) throw statusFailure(response);
  return response.body;
}

export function listIn(response: ProbeResponse, path = 'data'): readonly unknown[] {
  const list = valueAt(bodyOf(response), path);
  if (Array.isArray(list)) return list;
  throw new ProbeFailure(`answered without a list in ${path}`);
}

export function valueAt(document: unknown, path: string): unknown {
  const steps = parseJsonPath(path) ?? [];
  const { depth, value } = selectJson(document, steps);
  return depth === steps.length ? value : undefined;
}

export function numberAt(document: unknown, path: string): number {
  const number = numberOf(valueAt(document, path));
  if (number === null) throw new ProbeFailure(`answered without a number in ${path}`);
  return number;
}

export function textAt(document: unknown, path: string): string {
  const text = valueAt(document, path);
  if ((typeof text === 'string' && text !== '') || typeof text === 'number') return String(text);
  throw new ProbeFailure(`answered without text in ${path}`);
}
