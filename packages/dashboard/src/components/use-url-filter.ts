import { useSearchParams } from 'react-router';

/**
 * Keeps a list's filter in the URL, so that it can be shared and survives Back. Unset values are ''.
 * @returns the values by name, and a function that updates some of them
 */
export function useUrlFilter<Name extends string>(
  names: readonly Name[],
): [Readonly<Record<Name, string>>, (change: Readonly<Partial<Record<Name, string | null>>>) => void] {
  const [params, setParams] = useSearchParams();
  const values = Object.fromEntries(names.map((name) => [name, params.get(name) ?? ''])) as Record<Name, string>;
  const set = (change: Readonly<Partial<Record<Name, string | null>>>) =>
    setParams(
      (before) => {
        const after = new URLSearchParams(before);
        for (const [name, value] of Object.entries<string | null | undefined>(change)) {
          if (value) after.set(name, value);
          else after.delete(name);
        }
        return after;
      },
      { replace: true },
    );
  return [values, set];
}
