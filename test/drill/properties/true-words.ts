import type { Goal, NodeTruth } from '../history/history.ts';
import type { Instant } from './instant.ts';
import {
  type Finding,
  forEachNode,
  NOTICE_SECONDS,
  PAGE_SECONDS,
  type Property,
  type Rule,
  whileHeard,
} from './rule.ts';

const CRASH_WARNING = /Warning for .*(start failed|restarted)/;
const INTERNAL_ERROR =
  /.{0,60}(is not (a function|a constructor|defined|iterable)|Cannot read properties of|\[object Object\]|\bNaN\b).{0,60}/;

const aboutNodes = (wrong: Parameters<typeof forEachNode>[1]) => whileHeard(forEachNode(NOTICE_SECONDS, wrong));

/** The chain's profile allows a pause of a minute, so the time to notice a longer one cannot start with it. */
function aboutProgress(wrong: Parameters<typeof forEachNode>[1]): Rule {
  const { seconds, find } = aboutNodes(wrong);
  return { seconds, find: (now) => (now.looksLikePause ? null : find(now)) };
}

export const trueWords: Property = {
  'called-healthy': aboutProgress((now, name) => {
    const what = now.presentTrouble(name);
    return what && now.sample.said?.nodes[name]?.state === 'healthy' && `is ${what}, and is shown as healthy`;
  }),
  'fork-called-fine': aboutProgress((now, name) => {
    const isCalledFine = now.sample.said?.rollout?.forkVerdict === 'continued';
    return isCalledFine && now.presentTrouble(name) === 'behind' && 'is behind, and the verdict on its fork is good';
  }),
  'called-unwell': aboutNodes((now, name) => {
    const state = now.sample.said?.nodes[name]?.state ?? '';
    const isWell =
      now.troubles.size === 0 &&
      !now.is('stopped', name) &&
      !now.is('impaired', name) &&
      now.qualityOf(now.past(name).release) !== 'bad';
    return isWell && ['down', 'critical', 'degraded', 'failed'].includes(state) && `works, and is shown as ${state}`;
  }),
  'called-signing': aboutProgress(({ sample, troubles }, name) => {
    const isSilent = sample.votes.endsWith('xxx') && !troubles.has('chain');
    return (
      isSilent && sample.said?.nodes[name]?.signing === 'signing' && 'is shown as signing, and no block has its vote'
    );
  }),
  'called-not-signing': whileHeard({
    seconds: NOTICE_SECONDS,
    find: ({ sample: { said, votes }, troubles }) =>
      said?.validatorsNotSigning && votes.endsWith('.....') && troubles.size === 0
        ? [['chain', 'the only validator key signs, and a validator is counted as not signing']]
        : [],
  }),
  'wrong-version': aboutNodes(({ sample }, name, { release }) => {
    const version = sample.said?.nodes[name]?.version;
    return version && release && version !== release && `runs ${release}, and is shown with ${version}`;
  }),
  'called-rolled-back': aboutNodes(({ sample }, _, { release }) => {
    const rollout = sample.said?.rollout;
    return rollout?.status === 'rolled_back' && rollout.version === release && `runs ${release} after its rollback`;
  }),
  // The plan of a rollback promises that order.
  'overtook-a-sentry': forEachNode(0, (now, name, { release }) => {
    const { said, nodes } = now.sample;
    const version = said?.rollout?.version;
    const isBack = release !== null && release !== version && now.past(name).release === version;
    const isPlain = now.history.scenario.includes(',rollback,') && now.was('going-back') && !now.was('disturbed');
    const sentry = Object.keys(nodes).find((one) => one.startsWith('sentry') && nodes[one]?.release === version);
    return isBack && isPlain && !name.startsWith('sentry') && sentry && `was rolled back before ${sentry}`;
  }),
  'passed-a-bad-release': aboutNodes(badlyOffAs('succeeded')),

  // Such a sentry follows the chain, and the validator signs through the other one until that is upgraded too.
  'passed-a-refusing-sentry': aboutNodes((now, name, { release }) => {
    const { scenario, fork } = now.history;
    const { rollout } = now.sample.said ?? {};
    const refuses =
      scenario.includes(',refuses-peers') && name.startsWith('sentry') && now.qualityOf(release) === 'bad';
    const isPassed = rollout?.version === release && rollout.nodes[name] === 'succeeded';
    return refuses && isPassed && !fork && 'refuses the validator, and is shown as succeeded';
  }),

  // Such a node is in no trouble while its standby signs.
  'passed-without-its-key': whileHeard(
    forEachNode(0, (now, name, { release, keyFile, loadedKey }) => {
      const { validatorKey } = now.history;
      const [rollout, before] = [now.sample.said?.rollout, now.previous?.sample.said?.rollout];
      const isPassed = (status = ''): boolean => ['succeeded', 'in doubt'].includes(status);
      const hasJustPassed =
        before?.version === release && !isPassed(before.nodes[name]) && isPassed(rollout?.nodes[name]);
      const ignoresKey = keyFile?.startsWith(validatorKey) && loadedKey !== null && loadedKey !== validatorKey;
      return (
        hasJustPassed && ignoresKey && !now.was('rekeyed', name) && `has lost its key on ${release}, and has passed`
      );
    }),
  ),

  // Only the rollout that was waiting for a node can have swapped it.
  'swapped-without-a-check': forEachNode(0, ({ sample, history }, name) => {
    const { rollout } = sample.said ?? {};
    if (!rollout?.upToDate?.includes(name) || history.fork?.release !== rollout.version) return false;
    const hadOldRelease = history.samples.some(({ said, nodes }) => {
      const isPending = said?.rollout?.id === rollout.id && said.rollout.nodes[name] === 'pending';
      return isPending && nodes[name]?.release?.startsWith('v1.');
    });
    return hadOldRelease && 'was swapped for the fork, and is skipped as up to date';
  }),

  // A watch may take its time to tell a regression from a passing problem, as long as it shows that problem.
  'never-blamed': whileHeard(forEachNode(PAGE_SECONDS, badlyOffAs('in doubt'))),

  'failed-a-good-release': aboutNodes((now, name) => {
    const hasCause =
      now.hasFlawedRelease || now.was('interrupted', name) || now.was('impaired', name) || now.was('stopped', name);
    return (
      !hasCause &&
      !now.troubles.has(name) &&
      ['failed', 'regressed'].includes(now.sample.said?.rollout?.nodes[name] ?? '') &&
      'works, and its release is blamed'
    );
  }),
  'called-unharmed': aboutNodes(
    (now, name, { process }) =>
      process === null &&
      !now.past(name).ranUnharmed &&
      now.sample.said?.rollout?.unharmed?.includes(name) &&
      'is down, and is shown as having lost nothing',
  ),
  'missed-blocks-hidden': whileHeard(
    forEachNode(0, (now, name) => {
      const { rollout } = now.sample.said ?? {};
      const missed = rollout?.missedNothing?.includes(name) ? missedInSwap(now, name, rollout.version) : 0;
      // One block may be from just before the stop.
      return missed > 1 && `has missed ${missed} blocks in its swap, and is shown as having missed none`;
    }),
  ),
  'called-halted': {
    seconds: 0,
    find: (now) =>
      now.deeds
        .filter(({ output }) => output?.includes('The chain has been halted') && !hasEverHalted(now))
        .map(({ text }) => ['chain', `"${text}" says that the chain has halted, and it never has`]),
  },
  'paged-as-halted': whileHeard({
    seconds: 0,
    find: (now) => {
      const { said, at } = now.sample;
      const isSeen = (): boolean =>
        now.history.samples
          .filter((one) => one.at <= at && one.at >= at - 30)
          .every(({ nodes, height }) => Object.values(nodes).some((node) => (node.height ?? 0) >= height - 1));
      const page = said?.incidents.find(({ category }) => category === 'chain_halted');
      return page && isSeen() && !hasEverHalted(now) ? [['chain', `one of our nodes follows it: ${page.summary}`]] : [];
    },
  }),
  'paged-below-our-nodes': whileHeard({
    seconds: 0,
    find: ({ sample: { said, at }, previous, history }) => {
      const page = said?.incidents.find(({ category }) => category === 'chain_halted');
      // An open page takes its time to end.
      if (!page || previous?.sample.said?.incidents.some(({ id }) => id === page.id) !== false) return [];
      const named = Number(/block above (\d+)/.exec(page.summary)?.[1]);
      const earlier = history.samples.findLast((one) => one.at <= at - NOTICE_SECONDS / 2);
      const above = Object.values(earlier?.nodes ?? {}).filter(({ height }) => (height ?? 0) > named);
      return above.length >= 2 ? [['chain', `${above.length} of our nodes are further: ${page.summary}`]] : [];
    },
  }),
  'wrong-metrics': whileHeard({
    seconds: NOTICE_SECONDS,
    find: ({ sample: { said } }) => {
      if (said === null || said.incidentsInMetrics === null) return null;
      const text = `the metrics count ${said.incidentsInMetrics} open incidents, and the API ${said.incidents.length}`;
      return said.incidentsInMetrics === said.incidents.length ? [] : [['metrics', text]];
    },
  }),
  'false-success': {
    seconds: 0,
    find: (now) =>
      now.deeds.flatMap(({ text, exitCode, goal }): Finding[] => {
        const left = exitCode === 0 && goal ? shortOf(now, goal) : [];
        return left.length > 0 ? [[text, `"${text}" exited with 0, and has not done that for ${left.join(', ')}`]] : [];
      }),
  },
  'false-failure': {
    seconds: 0,
    find: (now) => {
      // A one-way migration rightly stops after its canary, if it says how to go on.
      const failed = now.deeds
        .filter(({ exitCode, goal }) => exitCode && goal)
        .filter(({ text, output }) => !(text.includes('state-risk') && output?.includes('hoodctl rollout approve')));
      const hasCause = now.was('disturbed') || now.hasFlawedRelease;
      return hasCause
        ? []
        : failed.map(({ text, exitCode }) => [text, `"${text}" exited with ${exitCode} for no reason`]);
    },
  },
  // A disturbance may take the place of the start that would have crashed.
  'crash-unmentioned': {
    seconds: 0,
    find: (now) =>
      now.deeds
        .filter(({ exitCode, goal }) => exitCode === 0 && now.qualityOf(goal?.state.release ?? null) === 'flaky')
        .filter(({ output }) => !now.was('disturbed') && !CRASH_WARNING.test(output ?? ''))
        .map(({ text }) => [text, `"${text}" exited with 0, and does not say that the release has crashed`]),
  },
  // The product turns many errors into a note and goes on, so a broken build can pass every other rule.
  'internal-error': {
    seconds: 0,
    find: (now) =>
      [...now.deeds.map(({ output = '' }) => output), ...(now.sample.said?.incidents ?? []).map((one) => one.summary)]
        .flatMap((text) => INTERNAL_ERROR.exec(text)?.[0] ?? [])
        .map((line) => [line, `the product shows an error of its own code: ${line}`]),
  },
  'false-completion': {
    seconds: 0,
    find: (now) => {
      const { at, said, nodes } = now.sample;
      const isNew = now.history.notifications.some(
        (one) => one.type === 'rollout_completed' && one.at <= at - 5 && one.at > (now.previous?.sample.at ?? 0) - 5,
      );
      if (!isNew || said?.rollout?.status !== 'completed' || now.was('going-back')) return [];
      const { version } = said.rollout;
      const isRun = Object.keys(nodes).some((name) => now.past(name).release === version);
      return isRun ? [] : [[version, `${version} was announced as completed, and no node runs it`]];
    },
  },
};

function badlyOffAs(status: string): Parameters<typeof forEachNode>[1] {
  return (now, name) => {
    const [rollout, what, { release }] = [now.sample.said?.rollout, now.presentTrouble(name), now.past(name)];
    const hasPassed = rollout?.version === release && rollout?.nodes[name] === status;
    return (
      hasPassed &&
      what &&
      now.qualityOf(release) === 'bad' &&
      !now.is('impaired', name) &&
      `is ${what} on ${release}, and counts as ${status}`
    );
  };
}

/** The blocks without its key's vote since it last ran with another release, up to the next vote. At most twenty. */
function missedInSwap(now: Instant, name: string, release: string): number {
  const samples = now.history.samples.filter(({ at }) => at <= now.sample.at);
  const before = samples.findLast(({ nodes }) => nodes[name]?.loadedKey && nodes[name].release !== release);
  if (before?.nodes[name]?.loadedKey !== now.history.validatorKey) return 0;
  const after = samples.find(({ votes, height }) => votes.endsWith('.') && height > before.height + 2);
  return after ? after.votes.slice(before.height - after.height).replaceAll('.', '').length : 0;
}

function hasEverHalted(now: Instant): boolean {
  for (let one: Instant | undefined = now; one; one = one.previous) if (one.troubles.has('chain')) return true;
  return false;
}

/** `start-node` first asks the server about the key, so the process may begin long after the person has typed it. */
function isStoppedOrJustStarted(now: Instant, name: string): boolean {
  const hasJustBegun = now.sample.at - now.past(name).downAt <= 10;
  return now.is('stopped', name, hasJustBegun ? 30 : 10);
}

/** A node that is not running is judged by the release that it last ran, unless it was stopped or has been replaced. */
function shortOf(now: Instant, { nodes, state }: Goal): string[] {
  return nodes.filter((name) => {
    const node = now.sample.nodes[name];
    if (node === undefined) return false;
    const isReplaced = now.signers.length > 0 && now.past(name).keyFile?.startsWith(now.history.validatorKey);
    if ((node.process === null && isReplaced) || isStoppedOrJustStarted(now, name)) return false;
    const seen = { ...node, release: node.release ?? now.past(name).release };
    return Object.entries(state).some(([field, wanted]) => seen[field as keyof NodeTruth] !== wanted);
  });
}
