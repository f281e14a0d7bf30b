import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import { useEffect, useRef, useState } from 'react';
import { ApiClient } from '../api/api-client.ts';
import { finishSignIn, isComingBack, signInSettings, type Tokens } from './oidc.ts';

/**
 * Completes an OpenID sign-in. The token is verified against the API first, so that a user without scopes sees the
 * error on the sign-in page.
 * @returns whether the sign-in is still in progress
 */
export function useComingBack(reported: {
  readonly onTokens: (tokens: Tokens) => void;
  readonly onRefused: (why: string) => void;
}): boolean {
  const [busy, setBusy] = useState(() => isComingBack() && signInSettings() !== null);
  const latest = useRef(reported);
  latest.current = reported;
  const begun = useRef(false);
  useEffect(() => {
    const settings = signInSettings();
    if (begun.current || settings === null || !isComingBack()) return;
    begun.current = true; // a code works once
    const finish = async () => {
      const tokens = await finishSignIn(settings);
      await new ApiClient(
        () => tokens.access,
        () => undefined,
      ).get(PATHS.identity);
      return tokens;
    };
    void finish()
      .then(
        (tokens) => latest.current.onTokens(tokens),
        (error: Error) => latest.current.onRefused(error.message),
      )
      .finally(() => setBusy(false));
  }, []);
  return busy;
}
