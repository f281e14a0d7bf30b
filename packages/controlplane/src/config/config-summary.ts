import type { Config } from './config.ts';
import { SECRETS, SETTINGS } from './config-schema.ts';

const HIDDEN: ReadonlySet<string> = new Set(SECRETS);

/**
 * Lists the settings that are set, one per line, followed by any unknown `HOODCLOUD_` variables.
 * @param settings the result of `settingsFrom`
 */
export function configSummary(settings: Readonly<Record<string, string>>): string[] {
  const names = Object.keys(SETTINGS.shape);
  const given = names.filter((name) => settings[name] !== undefined);
  const strangers = Object.keys(settings).filter((name) => name.startsWith('HOODCLOUD_') && !names.includes(name));
  return [
    ...given.map((name) => `${name} = ${HIDDEN.has(name) ? '(secret)' : settings[name]}`),
    ...strangers
      .filter((name) => name !== 'HOODCLOUD_CONFIG')
      .map((name) => `${name} is not a control plane setting; check the spelling`),
  ];
}

/** Settings that are valid, but probably do not do what was meant. */
export function configWarnings({ manifestKeys, manualRollouts }: Config): string[] {
  if (manifestKeys.length === 0 || manualRollouts === 'deny') return [];
  return [
    'manual rollouts bypass HOODCLOUD_MANIFEST_KEYS; set HOODCLOUD_MANUAL_ROLLOUTS=deny to require signed manifests',
  ];
}
