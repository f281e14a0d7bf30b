import type { Incident } from '../history/history.ts';
import type { Instant, Trouble } from './instant.ts';
import { type Finding, NOTICE_SECONDS, PAGE_SECONDS, type Property, whileHeard } from './rule.ts';

const ALARM = /^incident_opened$|_(paused|failed)$/;
/** A good restart is shorter. */
const BRIEF_SECONDS = 20;

export const truePages: Property = {
  'no-page': {
    seconds: PAGE_SECONDS,
    find: (now) => {
      // One cause may give one page, so an alarm covers all trouble that overlaps.
      const since = Math.min(...[...now.troubles.values()].map((trouble) => trouble.since)) - NOTICE_SECONDS;
      const isPaged = now.history.notifications.some(
        ({ type, at }) => ALARM.test(type) && at >= since && at <= now.sample.at,
      );
      if (isPaged || now.is('blind')) return [];
      // A share of missed blocks takes some forty blocks to prove, and the check then undoes the release by itself.
      const isBeingMeasured = ([name, trouble]: [string, Trouble]): boolean =>
        trouble.what === 'missing blocks' &&
        now.sample.said?.rollout?.nodes[name] === 'validating' &&
        now.sample.at - trouble.since < PAGE_SECONDS;
      return [...now.troubles]
        .filter((one) => !isBeingMeasured(one) && !(one[0] === 'chain' && waitsAtFork(now)))
        .map(([name, { what }]) => [name, `${name} is ${what}, and nobody was notified`]);
    },
  },
  'no-page-for-two-signers': whileHeard({
    seconds: NOTICE_SECONDS,
    find: (now) => {
      if (!now.hasHadTwoSigners) return [];
      const seen = new Set<string>();
      let [then, signers]: [Instant | undefined, readonly string[]] = [now, []];
      for (
        ;
        then && (signers.length < 2 || then.signers.length > 1 || then.sample.said === null);
        then = then.previous
      ) {
        if (then.signers.length > 1) signers = then.signers;
        for (const id of keyIncidents(then)) seen.add(id);
      }
      // The incident that a copied key has opened earlier wakes nobody.
      for (const id of then ? keyIncidents(then) : []) seen.delete(id);
      return signers.length < 2 || seen.size > 0
        ? []
        : [['chain', `${signers.join(' and ')} have run with the validator's key, and no new incident says so`]];
    },
  }),
  'two-signers-forgotten': whileHeard({
    seconds: 0,
    find: (now) => {
      const hasEnded = keyIncidents(now).length === 0 && keyIncidents(now.previous ?? now).length > 0;
      const text = 'two nodes may have signed, and the incident has closed before anybody checked the chain';
      return hasEnded && now.hasHadTwoSigners ? [['chain', text]] : [];
    },
  }),
  'page-hides-the-signer': whileHeard({
    seconds: 0,
    find: (now) =>
      (now.sample.said?.incidents ?? []).flatMap((incident): Finding[] => {
        const signer = hiddenSigner(now, incident);
        return signer ? [[incident.id, `${signer} signs, and this page does not name it: ${incident.summary}`]] : [];
      }),
  }),
  // Whoever starts the stopped node must know that another may have the newer signing state.
  'page-hides-the-last-signer': whileHeard({
    seconds: NOTICE_SECONDS,
    find: (now) =>
      (now.sample.said?.incidents ?? []).flatMap(({ id, category, node, summary }): Finding[] => {
        if (category !== 'validator_not_signing' || now.signers.length > 0) return [];
        const { keyFile, process } = now.sample.nodes[node ?? ''] ?? {};
        const last = lastKnownSigner(now);
        return !process &&
          keyFile?.startsWith(now.history.validatorKey) &&
          last &&
          last !== node &&
          !summary.includes(`${last} has `)
          ? [[id, `${last} has signed last, and this page does not name it: ${summary}`]]
          : [];
      }),
  }),
  'page-ends-with-the-process': whileHeard({
    seconds: NOTICE_SECONDS,
    find: (now) =>
      Object.keys(now.sample.nodes)
        .filter((name) => now.signers.length === 0 && !now.is('stopped', name) && !isPagedAsNotSigning(now, name))
        .filter((name) => now.sample.said?.nodes[name]?.state !== 'unknown' && wasPagedUntilItsStop(now, name))
        .map((name) => [name, `${name} is down with the key and nobody signs, and its page has closed`]),
  }),
  'page-outlasts-failover': whileHeard({
    seconds: NOTICE_SECONDS,
    find: ({ sample: { said, nodes }, signers }) => {
      const signer = signers.find((name) => said?.nodes[name]?.signing === 'signing');
      return (said?.incidents ?? [])
        .filter(({ category, node }) => category === 'validator_not_signing' && !nodes[node ?? '']?.process)
        .flatMap(({ id, summary }): Finding[] =>
          signer ? [[id, `${signer} has taken over, and this is open: ${summary}`]] : [],
        );
    },
  }),
  'page-blames-a-good-release': whileHeard({
    seconds: 0,
    find: (now) =>
      (now.sample.said?.incidents ?? [])
        .filter((incident) => blamesGoodRelease(now, incident))
        .map(({ id, summary }) => [id, `this release is good, and has done nothing wrong: ${summary}`]),
  }),
  'key-page-repeated': whileHeard({
    seconds: 0,
    find: (now) =>
      (now.sample.said?.incidents ?? [])
        .filter((incident) => incident.summary.includes('was not seen to stop') && repeatsEarlier(now, incident))
        .map(({ id, summary }) => [id, `this was paged before, and called resolved: ${summary}`]),
  }),
  'accepted-page-returns': whileHeard({
    seconds: 0,
    find: (now) =>
      (now.sample.said?.incidents ?? [])
        .filter((incident) => incident.category === 'duplicate_key' && wasAccepted(now, incident))
        .map(({ id, summary }) => [id, `a person has resolved this, and no other node has had the key: ${summary}`]),
  }),
  'page-invents-a-start': whileHeard({
    seconds: 0,
    find: (now) =>
      (now.sample.said?.incidents ?? [])
        .filter(({ node, summary }) => summary.includes('started at boot') && !hasRunSinceFailover(now, node ?? ''))
        .map(({ id, summary }) => [id, `this node has not run since the failover: ${summary}`]),
  }),
  'page-invents-a-hung-stop': whileHeard({
    seconds: 0,
    find: (now) =>
      (now.sample.said?.incidents ?? [])
        .filter(({ category, node }) => category === 'stop_timed_out' && now.past(node ?? '').upAt < now.sample.at - 10)
        .map(({ id, summary }) => [id, `this node has no process: ${summary}`]),
  }),
  'page-takes-a-stop-for-a-crash': whileHeard({
    seconds: 0,
    find: ({ sample }) =>
      (sample.said?.incidents ?? [])
        .filter(({ summary }) => summary.includes('did not stay up: it was killed by signal 15'))
        .map(({ id, summary }) => [id, `it was asked to stop: ${summary}`]),
  }),
  'page-invents-a-halt': whileHeard({
    seconds: BRIEF_SECONDS,
    find: ({ sample: { said, nodes }, history: { fork } }) =>
      (said?.incidents ?? [])
        .filter(({ summary }) => summary.includes('halt there without its release'))
        .filter(() => Object.values(nodes).every(({ release }) => release === fork?.release))
        .map(({ id, summary }) => [id, `every node runs that release: ${summary}`]),
  }),
  // It still signs, until the next upgrade stops its last peer.
  'lost-sentry-forgotten': whileHeard({
    seconds: 2 * BRIEF_SECONDS,
    find: (now) => {
      const { nodes, said } = now.sample;
      const hasFailed = Object.values(said?.rollout?.nodes ?? {}).includes('failed');
      if (!hasFailed || said?.incidents.length || now.was('disturbed')) return [];
      return now.signers
        .filter((name) => nodes[name]?.peers === 1)
        .map((name) => [name, `${name} has only one of its sentries left, and no incident says so`]);
    },
  }),
  // A page for a stuck node does not say that a restart halts it again, and one that has swapped may look well.
  'cancel-left-unexplained': whileHeard({
    seconds: NOTICE_SECONDS,
    find: (now) => {
      const [{ said, nodes, height }, { fork }] = [now.sample, now.history];
      if (fork === undefined || said?.rollout?.status !== 'canceled' || height <= fork.height) return [];
      const swappedSince = (name: string): boolean =>
        nodes[name]?.release === fork.release &&
        now.history.samples.some(
          (one) => one.said?.rollout?.status === 'canceled' && one.height < fork.height && one.nodes[name]?.process,
        );
      const told = said.incidents.map(({ summary }) => summary).filter((text) => text.includes('was canceled'));
      return Object.entries(nodes)
        .filter(([name, node]) => node.haltHeight === fork.height || swappedSince(name))
        .filter(([name]) => !told.some((text) => text.includes(name)))
        .map(([name]) => [name, `${name} has the halt height or release of a canceled fork, and no incident says so`]);
    },
  }),
  'false-page': whileHeard({
    seconds: 0,
    find: (now) =>
      unexplained(now).length === 0 || hasHadCause(now) ? [] : findings(now, 'opened, although nothing was wrong'),
  }),
  'incident-stays-open': whileHeard({
    seconds: NOTICE_SECONDS,
    find: (now) => {
      const runsBad = Object.values(now.sample.nodes).some(({ release }) => now.qualityOf(release) === 'bad');
      return now.troubles.size > 0 || runsBad || now.is('disturbed')
        ? []
        : findings(now, 'is open, although all is well');
    },
  }),
};

function isPagedAsNotSigning({ sample }: Instant, name: string): boolean {
  return (sample.said?.incidents ?? []).some((one) => one.category === 'validator_not_signing' && one.node === name);
}

/** The node is down, and last ran beside the validator's key without loading it. */
function wasPagedUntilItsStop(now: Instant, name: string): boolean {
  const { validatorKey } = now.history;
  const { process, keyFile } = now.sample.nodes[name] ?? {};
  if (process || !keyFile?.startsWith(validatorKey)) return false;
  let then: Instant | undefined = now;
  while (then?.signers.length === 0 && !then.sample.nodes[name]?.loadedKey) then = then.previous;
  return then?.signers.length === 0 && isPagedAsNotSigning(then, name);
}

function hasRunSinceFailover({ history: { samples, validatorKey } }: Instant, node: string): boolean {
  const failover = samples.findIndex(({ nodes }) =>
    Object.entries(nodes).some(([name, { loadedKey }]) => name !== node && loadedKey === validatorKey),
  );
  return failover < 0 || samples.slice(failover).some(({ nodes }) => nodes[node]?.process);
}

function repeatsEarlier(now: Instant, { id, summary }: Incident): boolean {
  for (let then = now.previous; then && now.sample.at - then.sample.at < PAGE_SECONDS; then = then.previous) {
    if (then.sample.said?.incidents.some((one) => one.id !== id && one.summary === summary)) return true;
  }
  return false;
}

/** Whether a person has resolved an incident with the same text, and only one node has run with the key since. */
function wasAccepted(now: Instant, { id, summary }: Incident): boolean {
  const resolved = now.history.deeds.findLast(
    ({ at, text }) => at < now.sample.at && text.includes('incident resolve'),
  );
  if (resolved === undefined || resolved.text.includes(id)) return false;
  const signers = new Set<string>();
  for (let then: Instant | undefined = now; then; then = then.previous) {
    for (const name of then.signers) signers.add(name);
    const earlier = then.sample.said?.incidents.find((one) => resolved.text.includes(one.id));
    if (earlier) return earlier.summary === summary && signers.size < 2;
  }
  return false;
}

function keyIncidents({ sample }: Instant): string[] {
  return (sample.said?.incidents ?? []).filter(({ category }) => category === 'duplicate_key').map(({ id }) => id);
}

/** Whoever is paged for a node with the key will want to start it, and must hear of a node that was known to sign. */
function hiddenSigner(now: Instant, { id, category, node, summary }: Incident): string | undefined {
  const hasKey = now.sample.nodes[node ?? '']?.keyFile?.startsWith(now.history.validatorKey);
  const signer = now.signers.find((name) => name !== node);
  if (category !== 'validator_not_signing' || !hasKey || !signer || summary.includes(`${signer} has `)) return;
  for (let then: Instant | undefined = now; then?.signers.includes(signer); then = then.previous) {
    const { said } = then.sample;
    if (said?.nodes[signer]?.signing === 'signing' && !said.incidents.some((one) => one.id === id)) return signer;
  }
}

/** Undefined unless the product has shown it as signing. */
function lastKnownSigner(now: Instant): string | undefined {
  let then: Instant | undefined = now;
  while (then?.signers.length === 0) then = then.previous;
  return then?.signers.find((name) => then?.sample.said?.nodes[name]?.signing === 'signing');
}

function blamesGoodRelease(now: Instant, { id, category, node, summary }: Incident): boolean {
  if (node === null) return false;
  if (category !== 'upgrade_regressed') return hintsAtReleaseBeforeFork(now, node, summary);
  // The product can see this cause.
  const hasLostSentries =
    Object.keys(now.sample.nodes).filter((name) => name.startsWith('sentry') && now.is('stopped', name)).length > 1;
  const isHit = now.was('interrupted', node) || (now.was('impaired', node) && !hasLostSentries);
  const blamed = summary.split(/[.,:]?(?: |$)/).find((word) => now.qualityOf(word) === 'good');
  if (blamed === undefined || !isHit) return blamed !== undefined;
  // The release before a fork has to halt for it, whatever else has happened to its node.
  const { fork, samples } = now.history;
  const opened = samples.find(({ said }) => said?.incidents.some((one) => one.id === id));
  return fork !== undefined && blamed.startsWith('v1.') && (opened?.height ?? 0) >= fork.height;
}

function hintsAtReleaseBeforeFork(now: Instant, node: string, summary: string): boolean {
  const named = /Shortly before, rollout \S+ \((v1\.\S+)\)/.exec(summary)?.[1] ?? null;
  const isNew = now.previous?.sample.said?.incidents.every((one) => one.summary !== summary);
  const hasHalted = now.hasForked && now.past(node).release === named && /crash/.test(summary);
  return isNew === true && hasHalted && now.qualityOf(named) === 'good';
}

function findings(now: Instant, text: string): Finding[] {
  return unexplained(now).map(({ id, category, summary }) => [
    id,
    `the critical incident ${category} ${text}: ${summary}`,
  ]);
}

/** Critical incidents, without those about a danger that is real although every node works. */
function unexplained(now: Instant): Incident[] {
  const { said, nodes } = now.sample;
  const keyCopies = Object.values(nodes).filter(({ keyFile }) => keyFile?.startsWith(now.history.validatorKey)).length;
  // A person closes the incident for a start at boot, after a look at the chain.
  const awaitsPerson = (summary: string): boolean => summary.includes('started at boot') && now.hasHadTwoSigners;
  const isForkAtRisk = !now.hasForked && (said?.rollout?.readyForFork.length ?? 0) < Object.keys(nodes).length;
  // The page must not go on saying that the node is down, though.
  const awaitsRollback = (node: string, summary: string): boolean =>
    now.was('going-back', node) &&
    nodes[node]?.release !== now.history.samples[0]?.nodes[node]?.release &&
    !summary.includes('is down');
  return (said?.incidents ?? []).filter(
    ({ severity, category, node, summary }) =>
      severity === 'critical' &&
      !(category === 'duplicate_key' && (keyCopies > 1 || awaitsPerson(summary))) &&
      !(category === 'upgrade_rollback_failed' && awaitsRollback(node ?? '', summary)) &&
      !(category === 'upgrade_not_ready' && isForkAtRisk) &&
      !(node !== null && now.is('stopped', node)),
  );
}

function hasHadCause(now: Instant): boolean {
  if (now.was('disturbed') || now.hasFlawedRelease) return true;
  // Every fork begins with nodes that are not armed.
  if (now.history.fork && unexplained(now).every(({ category }) => category === 'upgrade_not_ready')) return true;
  for (let then: Instant | undefined = now; then; then = then.previous) {
    const { at } = then.sample;
    if ([...then.troubles.values()].some(({ since }) => at - since >= BRIEF_SECONDS)) return true;
  }
  return false;
}

/** The wait for the other validators is planned. It pages after the startup timeout, which no halt here reaches. */
function waitsAtFork({ hasForked, history: { fork }, sample }: Instant): boolean {
  const hasSwapped = Object.values(sample.nodes).every(({ release }) => release === null || release === fork?.release);
  return hasForked && sample.height <= (fork?.height ?? 0) && hasSwapped;
}
