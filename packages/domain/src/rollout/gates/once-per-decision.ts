/**
 * Memoizes a result per key and time, because thousands of nodes evaluate the same window or freezes. Keys are parts of
 * a snapshot, so the results are released with it.
 */
export function oncePerDecision<Key extends object, Answer>(
  work: (key: Key, now: number) => Answer,
): (key: Key, now: number) => Answer {
  const known = new WeakMap<Key, { readonly now: number; readonly answer: Answer }>();
  return (key, now) => {
    const before = known.get(key);
    if (before?.now === now) return before.answer;
    const answer = work(key, now);
    known.set(key, { now, answer });
    return answer;
  };
}
