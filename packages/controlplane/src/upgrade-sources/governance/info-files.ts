import { followPlanInfo } from '@hoodcloud/contracts/releases/follow-plan-info';
import { ReleaseError } from '@hoodcloud/contracts/releases/release-error';
import { fetchSmall } from '@hoodcloud/contracts/releases/release-http';
import { INFO_PLACE } from '@hoodcloud/domain/governance/governance-announcements';
import type { ChainPlan } from '@hoodcloud/domain/governance/governance-state';
import { importDefect } from '@hoodcloud/domain/release/import/import-defects';
import { type PlanBinaries, readPlanInfo } from '@hoodcloud/domain/release/import/upgrade-plan';
import type { WatchedChain } from './candidate-nodes.ts';

/** The polls of other chains wait meanwhile. */
const TIMEOUT_MS = 5_000;
const RETRY_MS = 5 * 60_000;
const MAX_FILES = 5;
const MAX_BYTES = 64 * 1024;

/** What a plan's `info` URL has led to. */
export interface InfoFile extends PlanBinaries {
  readonly info: string;
  readonly policy: WatchedChain['info_url'];
  /** Null once it has binaries. It is not read again, so a later change cannot alter the draft. */
  readonly retryAt: number | null;
}

export interface InfoFilesRequest {
  /** The most important first. */
  readonly plans: readonly ChainPlan[];
  readonly policy: WatchedChain['info_url'];
  readonly known: readonly InfoFile[];
  readonly now: number;
}

/** Fetches the files that plans point to, as far as the policy allows. A failure becomes a defect. */
export function readInfoFiles(
  send: typeof fetch,
  { plans, policy, known, now }: InfoFilesRequest,
): Promise<InfoFile[]> {
  const infos = policy === 'ignore' ? [] : [...new Set(plans.map(({ info }) => info.trim()))];
  const urls = infos.filter((info) => readPlanInfo(info, INFO_PLACE).kind === 'elsewhere').slice(0, MAX_FILES);
  return Promise.all(
    urls.map(async (info) => {
      const before = known.find((one) => one.info === info && one.policy === policy);
      if (before && (before.retryAt === null || now < before.retryAt)) return before;
      const { files, defects } = await follow(send, info, policy === 'any');
      return { info, policy, files, defects, retryAt: files.length > 0 ? null : now + RETRY_MS };
    }),
  );
}

async function follow(send: typeof fetch, info: string, allowUnchecked: boolean): Promise<PlanBinaries> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const readText = async (url: string): Promise<string> => {
    const { status, body } = await fetchSmall({ fetch: send, signal }, url);
    if (status !== 200) throw new ReleaseError('bad_response', `${url} returned HTTP ${status}`);
    if (body.length > MAX_BYTES) throw new ReleaseError('bad_response', `${url} is larger than ${MAX_BYTES} bytes`);
    return body.toString('utf8');
  };
  try {
    return await followPlanInfo(info, INFO_PLACE, { readText, allowUnchecked });
  } catch (error) {
    if (!(error instanceof ReleaseError) && !signal.aborted) throw error;
    const why = error instanceof ReleaseError ? error.message.replace(/\.$/, '') : `${info} timed out`;
    return { files: [], defects: [importDefect('download_failed', INFO_PLACE, { why })] };
  }
}
