import { setTimeout as sleep } from 'node:timers/promises';
import type { HostFacts } from './facts/host-facts.ts';
import { readLiveHost } from './live/live-host.ts';
import { evaluateHost } from './rules/evaluate-host.ts';
import type { Answers, Discovery, Question } from './rules/findings.ts';

/** A service this young may not have opened its database and ports yet. */
const SETTLING_MS = 15_000;
const RETRY_MS = 2_000;

export interface DiscoveryRequest {
  readonly answers?: Answers | undefined;
  /** Asks the operator. An empty answer leaves this question and the following ones open. */
  readonly ask?: ((question: Question) => Promise<string>) | undefined;
}

/**
 * Finds the nodes of this host. It only reads.
 * @throws AgentError `invalid_config` for answers that cannot apply, `systemd_unreachable`
 */
export async function discoverHost(request: DiscoveryRequest = {}): Promise<Discovery> {
  const deadline = Date.now() + SETTLING_MS;
  for (;;) {
    const host = await readLiveHost();
    const { questions } = await evaluateHost(host, request.answers);
    const isSettling = host.services.some(
      ({ name, processes: [first] }) =>
        first !== undefined && first.ageMs < SETTLING_MS && questions.some(({ id }) => id.startsWith(`${name}:`)),
    );
    if (!isSettling || Date.now() > deadline) return askUntilSettled(host, request);
    await sleep(RETRY_MS);
  }
}

/** Asks one question at a time, because an answer can settle or raise others. */
export async function askUntilSettled(host: HostFacts, { answers = {}, ask }: DiscoveryRequest): Promise<Discovery> {
  const values = { ...answers.values };
  for (;;) {
    const discovery = await evaluateHost(host, { ...answers, values });
    const [question] = discovery.questions;
    const answer = question && ask ? (await ask(question)).trim() : '';
    if (question === undefined || answer === '') return discovery;
    delete values[question.id]; // the last answer wins over one that names the unit without `.service`
    values[question.id] = answer;
  }
}
