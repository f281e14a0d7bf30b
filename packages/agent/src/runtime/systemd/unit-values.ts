/** The KEY=VALUE lines of `systemctl show` by name; a property with several values (commands) has one a line. */
export function readProperties(output: string): ReadonlyMap<string, string> {
  const values = new Map<string, string>();
  for (const line of output.split('\n')) {
    const at = line.indexOf('=');
    if (at <= 0) continue;
    const key = line.slice(0, at);
    const known = values.get(key);
    values.set(key, known === undefined ? line.slice(at + 1) : `${known}\n${line.slice(at + 1)}`);
  }
  return values;
}

/** A list of names. `systemctl` quotes those with a backslash, such as `a\x2db.service`, and D-Bus does not. */
export function namesIn(value: string): string[] {
  const words = value.split(' ').filter((word) => word !== '');
  return words.map((word) => /^"(.*)"$/.exec(word)?.[1]?.replace(/\\(.)/g, '$1') ?? word);
}

/** A unit's properties by name, as systemd prints them. */
export type Properties = Pick<ReadonlyMap<string, string>, 'get'>;

/** The names that a parser reads, which are those to ask systemd for. It must read each of them unconditionally. */
export function propertiesReadBy(parse: (values: Properties) => unknown): readonly string[] {
  const names = new Set<string>();
  parse({ get: (name) => void names.add(name) });
  return [...names];
}
