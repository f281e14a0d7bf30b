import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import { OVERRIDE_SECONDS, type RolloutOverrides } from '@hoodcloud/contracts/http/policies';
import { agreedText, overrideText } from '@hoodcloud/contracts/http/policy-text';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { isEndedRollout } from '@hoodcloud/domain/state/rollout-status';
import { renderDuration } from '@hoodcloud/domain/time/duration-text';
import { Text } from '@mantine/core';
import { localTimes } from '../api/local-time.ts';
import { Ago } from '../components/ago.tsx';
import type { Question } from '../components/ask-reason.tsx';
import { ControlButton } from '../components/control-button.tsx';
import { Panel } from '../components/panel.tsx';
import type { QuestionField } from '../components/question-fields.tsx';
import { useRolloutOverrides } from '../live/queries.ts';
import { useIdentity } from '../session/identity.tsx';

/** How long an override lasts. The answer is in seconds. */
const OVERRIDE_DURATION: QuestionField = {
  name: 'seconds',
  label: 'Expires after',
  initial: String(OVERRIDE_SECONDS.usual),
  choices: [900, 3600, OVERRIDE_SECONDS.usual, 43_200, 86_400, 259_200, OVERRIDE_SECONDS.most].map((seconds) => ({
    value: String(seconds),
    label: renderDuration(seconds * 1000),
  })),
};

type Held = RolloutOverrides['holding'][number];
type Override = RolloutOverrides['items'][number];

/** The rules that block a rollout's nodes, and its overrides. Renders nothing if there are neither. */
export function RolloutRules({ rollout }: { readonly rollout: RolloutDetail }) {
  const { data } = useRolloutOverrides(rollout.id);
  if (data === undefined) return null;
  const holding = isEndedRollout(rollout.status) ? [] : data.holding;
  if (holding.length === 0 && data.items.length === 0) return null;
  return (
    <Panel title="Rules">
      <ul className="cards">
        {holding.map((held) => (
          <Holding key={held.rule} held={held} rolloutId={rollout.id} />
        ))}
        {data.items.map((override) => (
          <OverrideItem key={override.id} override={override} />
        ))}
      </ul>
    </Panel>
  );
}

function Holding({ held, rolloutId }: { readonly held: Held; readonly rolloutId: string }) {
  const { rule, nodes, agreed, reason } = held;
  const me = useIdentity()?.actor;
  const haveAgreed = me !== undefined && agreed.includes(me);
  const question = (): Question => ({
    title: `Override ${rule} for this rollout`,
    consequence: overrideConsequence(held),
    button: 'Override',
    grave: true,
    path: PATHS.rolloutOverrides(rolloutId),
    fields: [OVERRIDE_DURATION],
    body: ({ seconds }) => ({ rule, expires_in_seconds: Number(seconds) }),
    seen: null, // the API rejects an override of a rule that no longer blocks
  });
  return (
    <li className="card manifest rule">
      <strong className="mono">{rule}</strong>
      <div>{reason.sentence}</div>
      <Text size="sm">
        {nodes === 1 ? '1 node is' : `${nodes} nodes are`} waiting. To override: {agreedText(held)}.
      </Text>
      {haveAgreed && (
        <Text size="sm" role="note" fw={600}>
          You have agreed. A second person must also agree.
        </Text>
      )}
      <ControlButton
        small
        label="Override"
        ariaLabel={`Override ${rule}`}
        question={question}
        scope="override"
        barred={haveAgreed}
      />
    </li>
  );
}

function OverrideItem({ override }: { readonly override: Override }) {
  const { rule, actor, reason, created_at } = override;
  return (
    <li className="card manifest">
      <strong className="mono">{rule}</strong>
      <div>
        Override {localTimes(overrideText(override))}: {actor}, <Ago at={created_at} />: “{reason}”
      </div>
    </li>
  );
}

/** The confirmation text for an override. */
function overrideConsequence({
  persons,
  agreed,
  nodes,
}: Pick<RolloutOverrides['holding'][number], 'persons' | 'agreed' | 'nodes'>): string {
  const which = nodes === 1 ? '1 node' : `${nodes} nodes`;
  const holds = 'The override applies only to this rollout';
  if (agreed.length + 1 < persons) return `${holds}. A second person must agree too before ${which} may start.`;
  return `${holds}. ${which} blocked by this rule may start.`;
}
