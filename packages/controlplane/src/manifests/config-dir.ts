import { isSafeName } from '@hoodcloud/domain/chain-config/chain-paths';
import { DomainError } from '@hoodcloud/domain/state/errors';

/** A required file is missing from the config directory. */
export class ConfigFileNotFoundError extends DomainError {
  constructor(file: string, hint: string) {
    super('config_file_not_found', `${file} is not in the config directory: ${hint}`, { file });
  }
}

/** A name that could escape the config directory. */
export class UnsafeNameError extends DomainError {
  constructor(what: string, name: string) {
    super('unsafe_name', `"${name}" can't be a ${what}: use letters, digits, ".", "_" and "-"`, { [what]: name });
  }
}

/** @throws UnsafeNameError when the name is not one plain path segment */
export function assertSafeName(what: string, name: string): void {
  if (!isSafeName(name)) throw new UnsafeNameError(what, name);
}
