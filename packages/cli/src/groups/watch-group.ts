import { setTimeout as sleep } from 'node:timers/promises';
import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import { componentNodesText } from '@hoodcloud/contracts/http/group-text';
import type { RolloutGroupStatusView } from '@hoodcloud/contracts/http/rollout-groups';
import { groupSucceeded } from '@hoodcloud/domain/group/group-succeeded';
import type { RolloutDirection } from '@hoodcloud/domain/state/rollout-status';
import { oneLine, oneLineIn } from '@hoodcloud/domain/text/printable';
import { renderDuration } from '@hoodcloud/domain/time/duration-text';
import type { CommandIo } from '../command/command-io.ts';
import { EXIT, type ExitCode } from '../core/exit-code.ts';
import { unlessAway } from '../watch/outage.ts';
import { conditionOf } from '../watch/read-conditions.ts';
import { awaitsApproval, closingText, healthCheckLines } from './group-nodes.ts';
import { readinessLines, renderComponents, renderGroupStatus } from './group-text.ts';

const POLL_INTERVAL_MS = 500;
/** Health checks advance with heartbeats, which are rarer than polls. */
const CHECKS_EVERY_MS = 3000;

/** The exit code if the group has finished or needs an operator; null while it is still progressing. */
export function groupExitCode(
  { status, status_reason: why, waiting, components }: RolloutGroupStatusView,
  wanted: RolloutDirection = 'upgrade',
): ExitCode | null {
  switch (status) {
    case 'completed': {
      const outcomes = components.map((one) => conditionOf('Succeeded', one));
      return groupSucceeded(status, why, outcomes).status === 'true' ? EXIT.done : EXIT.failed;
    }
    case 'rolled_back': {
      const keepsNodeDown = components.some((one) => conditionOf('Succeeded', one).reason?.params.keeps_node_down);
      return wanted === 'upgrade' || why?.params.after_failure || keepsNodeDown ? EXIT.failed : EXIT.done;
    }
    case 'partial':
    case 'failed':
    case 'canceled':
      return EXIT.failed;
    case 'pending':
      return EXIT.needsPerson;
    case 'paused':
      // Otherwise an operator's request is still pending or being carried out.
      return waiting?.kind === 'pause' ? EXIT.needsPerson : null;
    case 'running':
      return components.some(awaitsApproval) ? EXIT.needsPerson : null;
  }
}

/** A group that was staged but not started is watched until every node has answered. */
function stagingExitCode({ components }: RolloutGroupStatusView): ExitCode | null {
  const counts = components.flatMap(({ staging }) => staging ?? []);
  if (counts.length === 0 || components.some(({ blocked_by }) => blocked_by.length > 0)) return EXIT.needsPerson;
  if (counts.some(({ nodes, staged, not_ready }) => staged + not_ready < nodes)) return null;
  return counts.some(({ not_ready }) => not_ready > 0) ? EXIT.needsPerson : EXIT.done;
}

/** The group's reasons and the progress of its components, as lines. */
function linesOf(group: RolloutGroupStatusView): string[] {
  const why = group.status_reason ? ` ${group.status_reason.sentence}` : '';
  const waiting = group.why.flatMap(({ sentence }) => (sentence === group.status_reason?.sentence ? [] : [sentence]));
  const components = group.components.flatMap((component) =>
    component.status === null
      ? []
      : [
          `${component.binary_name} ${component.target_version}: ` +
            [component.status.replace('_', ' '), componentNodesText(component)].filter(Boolean).join(', ') +
            `${component.status_reason ? `: ${component.status_reason.sentence}` : ''}`,
        ],
  );
  return [
    `${group.status}.${why}`,
    ...components,
    ...readinessLines(group.components),
    ...waiting.map((sentence) => `· ${sentence}`),
  ];
}

/** Displays a watched group. */
interface GroupView {
  look(group: RolloutGroupStatusView, checks: readonly string[]): void;
  trouble(sentence: string): void;
  close(): void;
}

/** Prints each new line, or for JSON and YAML one object per poll that shows a change. */
function linesView(io: CommandIo): GroupView {
  let before: readonly string[] = [];
  let reported = '';
  return {
    look: (group, checks) => {
      const lines = [...linesOf(group), ...checks.map((text) => `· ${text}`)];
      if (io.format === 'table') for (const line of lines) if (!before.includes(line)) io.print(`${oneLine(line)}\n`);
      before = lines;
      const text = JSON.stringify(group);
      if (text !== reported) io.report({ type: 'group', group });
      reported = text;
    },
    trouble: (sentence) => {
      if (!before.includes(sentence)) io.remark(sentence);
      before = [sentence];
    },
    close: () => undefined,
  };
}

async function openView(io: CommandIo, leave: () => void): Promise<GroupView> {
  const { terminal } = io;
  if (terminal === null) return linesView(io);
  const { groupScreen } = await import('./group-screen.tsx');
  return groupScreen(io, terminal, leave);
}

/**
 * Shows a group until it finishes, needs an operator or `timeoutMs` expires: full screen on a terminal, otherwise as
 * lines or objects. Quitting does not affect the group.
 * @param wanted what the command was asked for; only that is a success
 */
export async function watchGroup(
  io: CommandIo,
  id: string,
  timeoutMs?: number,
  wanted: RolloutDirection = 'upgrade',
): Promise<ExitCode> {
  const leaving = new AbortController();
  const left = AbortSignal.any([leaving.signal, io.context.interrupted]);
  const view = await openView(io, () => leaving.abort());
  const deadline = timeoutMs === undefined ? Number.POSITIVE_INFINITY : Date.now() + timeoutMs;
  let checks = { lines: [] as string[], at: 0 };
  const poll = async (): Promise<ExitCode | null> => {
    const group = await io.api.get<RolloutGroupStatusView>(PATHS.groupStatus(id));
    if (io.format === 'table' && Date.now() - checks.at >= CHECKS_EVERY_MS) {
      checks = { lines: await healthCheckLines(io.api, group), at: Date.now() };
    }
    view.look(group, checks.lines);
    const code = group.status === 'pending' ? stagingExitCode(group) : groupExitCode(group, wanted);
    if (code !== null) end(io, view, group, code, io.format === 'table' ? await closingText(io.api, group) : '');
    return code;
  };
  try {
    for (;;) {
      const code = await unlessAway(io, poll, view.trouble);
      if (code !== null) return code;
      if (Date.now() >= deadline) {
        view.close();
        io.remark(`Timed out after ${renderDuration(timeoutMs ?? 0)}; the group continues on the server.`);
        return EXIT.timedOut;
      }
      await sleep(POLL_INTERVAL_MS, undefined, { signal: left });
    }
  } catch (error) {
    if (!left.aborted) throw error;
    view.close();
    io.remark(`Stopped watching; the group continues on the server. Next: hoodctl group status ${id} --watch`);
    return EXIT.left;
  } finally {
    view.close(); // always restore the terminal
  }
}

function end(io: CommandIo, view: GroupView, group: RolloutGroupStatusView, code: ExitCode, closing: string): void {
  view.close();
  if (io.format !== 'table') io.report({ type: 'end', exit_code: code });
  else if (io.terminal !== null) io.print(renderGroupStatus(oneLineIn(group)));
  else io.print(renderComponents(group.components));
  if (io.format === 'table') io.print(closing);
}
