import type { ArtifactProbe, ProbeArtifact } from '../rollouts/release/artifact-probe.ts';

/** Keeps planning responsive. A server slower than this could not serve a fleet anyway. */
const LIMIT_MS = 5000;

/**
 * Sends a HEAD request and follows redirects. A failure never rejects a rollout, because hosts may reach servers that
 * the control plane cannot.
 * @param limitMs the request timeout
 */
export function probeArtifactByHead(limitMs = LIMIT_MS): ProbeArtifact {
  return async (url) => {
    try {
      const response = await fetch(url, { method: 'HEAD', signal: AbortSignal.timeout(limitMs) });
      if (!response.ok) return refused(response.status);
      const length = response.headers.get('content-length');
      return length !== null && /^\d+$/.test(length)
        ? { state: 'reachable', size_bytes: Number(length), remark: null }
        : { state: 'reachable', size_bytes: null, remark: 'The server does not report the size.' };
    } catch (error) {
      return unreachable(error, limitMs);
    }
  };
}

function refused(status: number): ArtifactProbe {
  const remark = `The server answered ${status}: a host that gets this response fails before anything is stopped.`;
  return { state: 'refused', size_bytes: null, remark };
}

function unreachable(error: unknown, limitMs: number): ArtifactProbe {
  const { name, message, cause } = error as Error & { cause?: { code?: string; message?: string } };
  const why = name === 'TimeoutError' ? `no answer in ${limitMs / 1000} s` : (cause?.code ?? cause?.message ?? message);
  const remark = `Not reachable from the control plane (${why}); the hosts may still be able to reach it.`;
  return { state: 'unreachable', size_bytes: null, remark };
}
