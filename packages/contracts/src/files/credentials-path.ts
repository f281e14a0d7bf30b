import { homedir } from 'node:os';
import { join } from 'node:path';

/** Where hoodctl keeps its login: `$XDG_CONFIG_HOME/hoodcloud/hoodctl.json`, else the same under `~/.config`. */
export function credentialsPath(env: Readonly<Record<string, string | undefined>>): string {
  return join(env.XDG_CONFIG_HOME || join(env.HOME || homedir(), '.config'), 'hoodcloud', 'hoodctl.json');
}
