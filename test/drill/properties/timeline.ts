import type { History } from '../history/history.ts';
import { type Instant, instantsOf } from './instant.ts';
import type { Violation } from './judge.ts';

const MOST_CHANGES = 16;

type Source = 'done' | 'true' | 'said';
type Line = readonly [at: number, source: Source, text: string];

/** What was done until the violation, with the last changes of what was true and what the product said. */
export function timeline(
  history: History,
  { subject, at: end }: Pick<Violation, 'subject' | 'at'>,
  most = MOST_CHANGES,
): string[] {
  const changes: Line[] = history.notifications.map(({ at, type }) => [at, 'said', `notification ${type}`]);
  const shown = new Map<string, string>();
  for (const now of instantsOf(history)) {
    for (const [source, topic, text] of statesOf(now, subject)) {
      if (now.previous && shown.get(source + topic) !== text)
        changes.push([now.sample.at, source, `${topic}: ${text}`]);
      shown.set(source + topic, text);
    }
  }
  const deeds = history.deeds.map(
    ({ at, text, exitCode, output = '' }): Line =>
      exitCode === undefined
        ? [at, 'done', text]
        : [at, 'said', `exit ${exitCode}: ${output.trim().split('\n').slice(-2).join(' ')}`],
  );
  const inOrder = (lines: Line[]): Line[] => lines.filter(([at]) => at <= end).sort(([one], [other]) => one - other);
  return inOrder([...deeds, ...inOrder(changes).slice(-most)]).map(
    ([at, source, text]) => `${at.toFixed(0).padStart(5)} s  ${source}  ${text.slice(0, 200)}`,
  );
}

/** Of the subject if it is a node, otherwise of all. */
function* statesOf(
  { sample: { nodes, said }, troubles }: Instant,
  subject: string,
): Generator<[Source, string, string]> {
  yield ['true', 'chain', troubles.get('chain')?.what ?? 'advancing'];
  for (const name of subject in nodes ? [subject] : Object.keys(nodes)) {
    const release = nodes[name]?.release;
    yield ['true', name, release ? `runs ${release}, ${troubles.get(name)?.what ?? 'well'}` : 'no process'];
    const words = [
      said?.nodes[name]?.state,
      said?.rollout?.nodes[name],
      said?.rollout?.readyForFork.includes(name) && 'ready for the fork',
    ];
    if (said) yield ['said', name, words.filter(Boolean).join(', ')];
  }
  if (said?.rollout) yield ['said', `rollout of ${said.rollout.version}`, said.rollout.status];
  if (said)
    yield [
      'said',
      'incidents',
      said.incidents.map(({ category, node }) => `${category} ${node ?? ''}`.trim()).join(', ') || 'none',
    ];
}
