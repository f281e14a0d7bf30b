/** RFC 3339 in UTC. */
export function timestamp(date: Date): string {
  return date.toISOString();
}

export function timestampOrNull(date: Date | null): string | null {
  return date === null ? null : date.toISOString();
}
