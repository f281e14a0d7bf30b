import { ROLLOUT_OPTIONS } from '@hoodcloud/contracts/http/rollout-options';
import type { CreateRolloutInput } from '@hoodcloud/contracts/http/rollout-requests';
import { Option } from 'commander';
import { share, wholeNumber } from '../command/number-options.ts';

/** One flag for each rollout option, by the option's name. Its type decides how the argument is read. */
export function optionFlags(): Map<string, Option> {
  return new Map(
    Object.entries(ROLLOUT_OPTIONS).map(([name, { flag, type, description }]) => {
      const option = new Option(flag, `${description.charAt(0).toLowerCase()}${description.slice(1, -1)}`);
      if (type.type === 'enum') option.choices(type.options);
      if (type.type === 'number') option.argParser(type.format === 'safeint' ? wholeNumber : share);
      return [name, option];
    }),
  );
}

/** The request fields that parsed flags set; undefined where a flag was not given. */
export function optionsFromFlags(flags: object): Partial<CreateRolloutInput> {
  const given = new Map(Object.entries(flags));
  return Object.fromEntries([...optionFlags()].map(([name, option]) => [name, given.get(option.attributeName())]));
}
