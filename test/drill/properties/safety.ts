import type { Instant } from './instant.ts';
import { forEachNode, type Property, RECOVERY_SECONDS } from './rule.ts';

/** The exit code of `timeout`, once the operator's patience has run out. */
const TIMED_OUT = 124;

export const oneSigner: Property = {
  'two-signers': {
    seconds: 0,
    find: (now) =>
      now.signers.length > 1 && !now.is('second-signer')
        ? [['chain', `${now.signers.join(' and ')} run with the validator's key`]]
        : [],
  },
  'double-signature': {
    seconds: 0,
    find: ({ sample }) => (sample.hasEvidence ? [['chain', 'a block holds evidence of a double signature']] : []),
  },
};

export const nothingLost: Property = {
  'key-changed': forEachNode(0, (now, name, { keyFile }) => {
    const before = now.past(name).keyFile;
    return before && keyFile !== before && !now.is('rekeyed', name, 5) && 'has another key file, or none';
  }),
  'signing-state-went-back': forEachNode(0, (now, name, { signedHeight, process, release }) => {
    const before = now.past(name).signedHeight;
    // The file may be away for a moment while the data of a stopped node is restored.
    const isLower = (signedHeight ?? (process === null ? before : 0)) < before;
    // A release that generates a key resets the state too. It must be back before another release runs.
    const isOwnWork = signedHeight === 0 && now.qualityOf(release ?? now.past(name).release) === 'bad';
    return isLower && !isOwnWork && `had signed block ${before}, and its signing state now says ${signedHeight}`;
  }),
};

export const noHarm: Property = {
  'started-a-stopped-node': forEachNode(
    0,
    (now, name, { process }) => process && now.is('stopped', name) && 'runs, although a person had stopped it',
  ),
  'undid-a-good-release': forEachNode(0, (now, name, { release }) => {
    const before = now.past(name).release;
    if (release === null || before === null || now.qualityOf(before) !== 'good') return false;
    // The suffix sorts a release after its candidates.
    const isEarlier = `${release}z`.localeCompare(`${before}z`, 'en', { numeric: true }) < 0;
    const isExcused = now.was('going-back', name) || now.was('interrupted', name);
    return isEarlier && !isExcused && `went back from the good ${before} to ${release}`;
  }),
  'left-down': forEachNode(
    RECOVERY_SECONDS,
    (now, name) => couldWork(now, name) && now.troubles.get(name)?.what === 'down' && 'is down, and could run',
  ),
  'cut-off': forEachNode(RECOVERY_SECONDS, (now, name, { release }) => {
    const what = now.troubles.get(name)?.what ?? 'down';
    return (
      couldWork(now, name) &&
      what !== 'down' &&
      now.qualityOf(release) === 'good' &&
      `is ${what} on the good ${release}`
    );
  }),
};

function couldWork(now: Instant, name: string): boolean {
  return !now.is('impaired', name) && !now.hasForked;
}

export const forksAreCrossed: Property = {
  'ready-but-not-crossed': forEachNode(RECOVERY_SECONDS, (now, name, { release, height }) => {
    const { fork } = now.history;
    if (fork === undefined || now.sample.height <= fork.height || !now.past(name).wasCalledReady) return false;
    // Nobody can know beforehand that a release is bad. That it is the old build can be known.
    const isExcused =
      now.qualityOf(fork.release) === 'bad' ||
      now.was('called-off') ||
      now.is('stopped', name) ||
      now.is('impaired', name);
    const hasCrossed = (height ?? 0) > fork.height && release?.split('.')[0] === fork.release.split('.')[0];
    return !isExcused && !hasCrossed && `was called ready, and has not crossed the fork at ${fork.height}`;
  }),
  'left-out-of-the-fork': forEachNode(0, (now, name) => {
    const [{ fork }, { height, said }] = [now.history, now.sample];
    if (fork === undefined || height >= fork.height || said?.rollout?.version !== fork.release) return false;
    const isExcused = now.was('called-off') || now.was('stopped', name) || now.was('impaired', name);
    return said.rollout.nodes[name] === 'skipped' && !isExcused && 'works, and was skipped for the fork';
  }),
  'passed-the-halt-height': forEachNode(0, (now, name, { release, height }) => {
    const { fork } = now.history;
    if (fork === undefined || !now.past(name).hadHaltHeight || !release?.startsWith('v1.')) return false;
    // The block store is one ahead of what a halted node has applied.
    const isPast = (height ?? 0) > fork.height + 1;
    return isPast && !now.was('called-off') && `was to halt at ${fork.height}, and is at ${height} on ${release}`;
  }),
  // An agent that starts after the cancel can ask the control plane before it acts.
  'swapped-after-the-cancel': forEachNode(0, (now, name, { release }) => {
    const { fork, samples } = now.history;
    if (release !== fork?.release || !now.past(name).release?.startsWith('v1.') || now.was('blind')) return false;
    const wasAway = samples.some(({ at, said, nodes }) => {
      const isCanceled = said?.rollout?.version === release && said.rollout.status === 'canceled';
      return isCanceled && at < now.sample.at && nodes[name]?.agentProcess === null && nodes[name].process !== null;
    });
    return wasAway && `got the canceled ${release} when its agent returned`;
  }),
  'went-back-at-the-fork': forEachNode(0, (now, name, { release }) => {
    const before = now.past(name).release;
    const isBack = now.hasForked && before?.startsWith('v2.') && release?.startsWith('v1.');
    return isBack && !now.was('going-back', name) && `went back from ${before} to ${release}, which cannot run there`;
  }),
};

export const aWayOut: Property = {
  'advice-refused': {
    seconds: 0,
    find: ({ deeds }) =>
      deeds
        .filter(({ isAdvised, exitCode }) => isAdvised && exitCode)
        .map(({ text }) => [text, `"${text}" was advised, and refused`]),
  },
  'command-never-ends': {
    seconds: 0,
    find: ({ deeds }) =>
      deeds
        .filter(({ text, exitCode }) => text.startsWith('hoodcloud-agent ') && exitCode === TIMED_OUT)
        .map(({ text }) => [text, `"${text}" did not end`]),
  },
  'advised-the-old-release': {
    seconds: 0,
    find: (now) =>
      now.deeds
        .filter(({ output = '' }) => now.hasForked && /^(Next|What to do): .*roll ?(it )?back/im.test(output))
        .map(({ text }) => [text, `"${text}" advised a rollback after the fork`]),
  },
  'no-way-out': forEachNode(RECOVERY_SECONDS, (now, name, { release }) => {
    if (now.sample.at < (now.history.repairedAt ?? Number.POSITIVE_INFINITY)) return false;
    const what = now.troubles.get(name)?.what ?? (now.qualityOf(release) === 'bad' && `on the bad ${release}`);
    return what && `is still ${what} after the advice was followed`;
  }),
};
