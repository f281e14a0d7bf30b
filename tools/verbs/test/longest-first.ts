import { basename } from 'node:path';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** The files that take longest in their tier, by the part of the name before the first dot. */
const LONGEST = [
  ...['failover-systemd', 'failover-docker', 'sdk-good-upgrades', 'sdk-jailing'],
  ...['sdk-forks', 'quorum', 'journeys', 'upgrade-from-release', 'sdk-fork', 'live-chain', 'controls'],
  ...['sdk-signing', 'bad-input', 'one-pod', 'faults', 'health'],
  ...['docker-adapter', 'systemd-adapter'],
  ...['live-rollout', 'dashboard'],
  ...['host-by-host', 'rollout-group', 'engine-losses', 'group-controls', 'large-batch', 'rollout-commands'],
  ...['armed-fork', 'nats-outage'],
  ...['cosmovisor', 'process-adapter', 'wrapped-node', 'interfaces', 'agent', 'rollback-command', 'terminal'],
];

function rank({ moduleId }: TestSpecification): number {
  const index = LONGEST.indexOf(basename(moduleId).split('.')[0] ?? '');
  return index === -1 ? LONGEST.length : index;
}

/**
 * Starts the longest files first, so that no tier ends with one file running alone. In a fresh clone vitest knows only
 * the sizes of the files, and the longest tests are in small ones.
 */
export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return (await super.sort(files)).sort((one, other) => rank(one) - rank(other));
  }
}
