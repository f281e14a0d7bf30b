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
