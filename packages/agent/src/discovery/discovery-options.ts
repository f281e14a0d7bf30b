import { type Command, InvalidArgumentError } from 'commander';
import type { Answers } from './rules/findings.ts';

export interface DiscoveryFlags {
  readonly answer?: Readonly<Record<string, string>>;
  readonly only?: readonly string[];
  readonly skip?: readonly string[];
  readonly chain?: string;
  readonly nodeType?: string;
}

/** Adds the flags that answer discovery's questions. */
export function addDiscoveryOptions(command: Command): Command {
  const collect = (name: string, names: readonly string[] = []): string[] => [...names, name];
  return command
    .option('--only <service>', 'examine only this unit or container (repeatable)', collect)
    .option('--skip <service>', 'ignore this unit or container (repeatable)', collect)
    .option('--chain <id>', 'the chain ID, instead of the discovered one')
    .option('--node-type <type>', 'the node type, such as validator or full, instead of the discovered one')
    .option('--answer <service:field=value>', 'answer a question, or override a finding (repeatable)', addAnswer);
}

export function answersOf({ answer = {}, only = [], skip = [], chain, nodeType }: DiscoveryFlags): Answers {
  return {
    values: answer,
    only,
    skip,
    ...(chain !== undefined && { chain }),
    ...(nodeType !== undefined && { nodeType }),
  };
}

function addAnswer(text: string, answers: DiscoveryFlags['answer'] = {}): Record<string, string> {
  const [, id, value] = /^([^=]+:[^=:]+)=(.+)$/s.exec(text) ?? [];
  if (id === undefined || value === undefined) throw new InvalidArgumentError('Expected SERVICE:FIELD=VALUE.');
  return { ...answers, [id]: value };
}
