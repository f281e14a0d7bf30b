import type { FieldError } from '@hoodcloud/contracts/http/problem';
import type { CreateRolloutBody } from '@hoodcloud/contracts/http/rollout-requests';
import type { TemplateRenderer } from '../../config-rendering/render-configs.ts';
import type { Db } from '../../db/database.ts';
import type { ProbeArtifact } from '../release/artifact-probe.ts';
import type { TargetSources } from '../targets/evaluate-targets.ts';
import { checkCalendar } from './calendar-checks.ts';
import { findProblems } from './find-problems.ts';
import { draftRollout, type RolloutDraft } from './rollout-draft.ts';
import { type FleetSurvey, surveyFleet } from './survey-fleet.ts';
import type { RolloutFiles } from './upgrade-definition.ts';

export interface RolloutSources {
  readonly files: RolloutFiles;
  readonly targets: TargetSources;
  /** Needed only for plans. */
  readonly plans: {
    readonly renderer: TemplateRenderer;
    readonly probeArtifact: ProbeArtifact;
    /** How long a plan waits for the hosts' answers, if not the default. */
    readonly hostWaitMs?: number;
  };
}

/** Everything that creating, planning and a dry run need to know. */
export interface PreparedRollout extends FleetSurvey {
  readonly draft: RolloutDraft;
  /** All rule violations and other validation errors. */
  readonly violations: readonly FieldError[];
  /** What a plan should point out about the chain's forks. */
  readonly calendarWarnings: readonly string[];
}

/**
 * Resolves and validates a requested rollout without changing anything.
 * @param id the id it would have; it seeds the choice of canaries
 * @throws ConfigFileNotFoundError, FileFormatError, TemplateError when a config cannot be rendered for a node
 */
export async function prepareRollout(
  db: Db,
  sources: RolloutSources,
  body: CreateRolloutBody,
  id: string,
): Promise<PreparedRollout> {
  const draft = await draftRollout(sources.files, body);
  const fleet = await surveyFleet(db, sources.targets, draft, id);
  const violations = await findProblems(db, sources.targets, { draft, fleet, id });
  const calendar = await checkCalendar(db, draft, fleet.nodes, id);
  return { draft, ...fleet, violations: [...violations, ...calendar.problems], calendarWarnings: calendar.warnings };
}
