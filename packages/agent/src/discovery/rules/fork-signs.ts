import type { Recognition } from '@hoodcloud/contracts/presets/clients/preset';
import { chainOf } from './chain.ts';

/** What can be seen of a program that has a known client's name. */
export interface ClientFacts {
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** What the node or its binary gives as its version. */
  readonly banner: string | null;
  readonly image?: string | undefined;
  /** What the client calls its chain. */
  readonly chain: string | null;
}

export interface ForkSign {
  /** Continues a sentence about the node. */
  readonly text: string;
  /** False if the original may show it too, on a private network. */
  readonly isCertain: boolean;
}

/** Why a program may be a fork of the client, which the original's releases would replace; null if nothing says so. */
export function forkSign(client: Recognition, { args, env, banner, image, chain }: ClientFacts): ForkSign | null {
  const { fork_options: prefixes = [], fork_chains: chains, env_prefix } = client;
  const certain = (text: string): ForkSign => ({ text, isCertain: true });
  const option = args.find((word) => prefixes.some((prefix) => /^--?(.*)/.exec(word)?.[1]?.startsWith(prefix)));
  if (option !== undefined) return certain(`has the option ${option.split('=')[0]}`);
  const variables = env_prefix
    ? prefixes.map((prefix) => `${env_prefix}${prefix}`.replace(/[.-]/g, '_').toUpperCase())
    : [];
  const variable = Object.keys(env).find((name) => env[name] && variables.some((prefix) => name.startsWith(prefix)));
  if (variable !== undefined) return certain(`has the variable ${variable}`);
  const line = banner?.split('\n', 3).find((one) => namesFork(client, one) || namesOtherClient(client, one));
  if (line !== undefined) return certain(`reports the version "${line.slice(0, 100)}"`);
  if (image !== undefined && namesFork(client, image)) return certain(`has the image ${image}`);
  const { id, name } = chainOf(client.chain, chain);
  if (chains === undefined || id !== null || name === null) return null;
  return { text: `is on the chain "${name.slice(0, 100)}"`, isCertain: chains.includes(name) };
}

function namesFork({ fork_banner }: Recognition, text: string): boolean {
  return fork_banner !== undefined && new RegExp(fork_banner, 'i').test(text);
}

/** Ethereum clients report `NAME/VERSION/…`. */
function namesOtherClient({ role, preset }: Recognition, banner: string): boolean {
  const [, name] = /^([a-z][\w-]*)\//i.exec(banner) ?? [];
  return (role === 'execution' || role === 'consensus') && name !== undefined && name.toLowerCase() !== preset;
}

/** A bare number does not say who built it, so the binary is worth asking. */
export function needsBinaryBanner({ fork_banner }: Recognition, reported: string | null): boolean {
  return fork_banner !== undefined && !/[a-z]/i.test(reported ?? '');
}
