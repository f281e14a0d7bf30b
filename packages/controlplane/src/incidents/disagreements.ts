import { messageOf, reason } from '@hoodcloud/domain/reasons/reasons';
import { type Finding, LastingIncidents } from './lasting-incidents.ts';

const ACTOR = 'system:witnesses';
const category = 'node_disagrees';

/** A node whose word the other nodes of its chain do not confirm. */
export interface Disagreement {
  readonly nodeId: string;
  readonly node: string;
  /** What it reports, such as `height 330`. */
  readonly claim: string;
}

/** @param subject what nodes may disagree about, such as `height` or `plan:CHAIN` */
export function disagreementsAbout(subject: string): LastingIncidents {
  const keyPrefix = `${category}:${subject}:`;
  return new LastingIncidents({ actor: ACTOR, categories: [category], keyPrefix, whenOver: 'It no longer disagrees.' });
}

export function disagreementFinding(subject: string, { nodeId, node, claim }: Disagreement): Finding {
  const why = reason(category, { node, claim });
  const summary = `${messageOf(why)} Compare it with a block explorer: either this node is wrong, or the others are stuck.`;
  return { category, severity: 'warning', nodeId, dedupeKey: `${category}:${subject}:${nodeId}`, summary, reason: why };
}
