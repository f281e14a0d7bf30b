/** `Intl` also knows Java's abbreviations, in which BST is Bangladesh. The few that IANA has are excepted. */
const ABBREVIATION = /^(?![CEMW]ET|[EHM]ST|GMT|UCT)[A-Z]{2}T$/i;

export function isZoneAbbreviation(name: string): boolean {
  return ABBREVIATION.test(name);
}

/** Whether it is an IANA time zone name. An offset is rejected, since it has no daylight saving rules. */
export function isTimeZone(name: string): boolean {
  if (!/^[A-Za-z]/.test(name) || isZoneAbbreviation(name)) return false;
  try {
    return new Intl.DateTimeFormat('en', { timeZone: name }).resolvedOptions().timeZone !== '';
  } catch {
    return false;
  }
}

/** IANA names that keep one offset all year, with the place that people usually mean by them. */
const FIXED_ZONES: Readonly<Record<string, string>> = { EST: 'America/New_York', MST: 'America/Denver' };

/** Such zones are valid and evaluated as IANA defines them, so they are not refused. */
export function fixedZoneWarnings(names: readonly string[]): string[] {
  return Object.entries(FIXED_ZONES)
    .filter(([zone]) => names.some((name) => name.toUpperCase() === zone))
    .map(
      ([zone, place]) =>
        `The time zone ${zone} ignores daylight saving time. For local time, use a name such as ${place}.`,
    );
}
