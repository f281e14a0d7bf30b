import type { ChainProfile, ComponentHealthRules } from '@hoodcloud/contracts/files/chain-profile';

/** The `health` section of a chain profile, its duties, and the metrics that report voting power. */
export type ChainHealth = ChainProfile['health'] & {
  readonly duties?: ChainProfile['duties'];
  readonly binaries?: readonly Pick<ChainProfile['binaries'][number], 'name' | 'health' | 'extends'>[];
  readonly quorum?: ChainProfile['quorum'];
};

/** A component's own rules, or else the chain's. */
export function rulesOf(health: ChainHealth, binaryName: string): ComponentHealthRules {
  return health.binaries?.find(({ name }) => name === binaryName)?.health ?? health;
}

/** Loads a chain's health rules. Null when the chain has no readable profile; nothing is evaluated then. */
export type ChainHealthSource = (chainProfileId: string) => Promise<ChainHealth | null>;
