import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { IdentityView, Scope } from '@hoodcloud/contracts/http/scopes';
import { useQuery } from '@tanstack/react-query';
import { useSession } from './session.tsx';

/** The identity of this session; undefined while it is loading. */
export function useIdentity(): IdentityView | undefined {
  const { api } = useSession();
  const { data } = useQuery({
    queryKey: ['identity'],
    queryFn: ({ signal }) => api.get<IdentityView>(PATHS.identity, {}, signal),
    staleTime: 60_000,
  });
  return data;
}

/** Whether the session has this scope. The API makes the final check. */
export function useMay(scope: Scope): boolean {
  return useIdentity()?.scopes.includes(scope) ?? false;
}
