import type { ReasonView } from '@hoodcloud/contracts/common/fields';
import { messageOf, REASONS, type Reason, type ReasonCode, severityOf } from '@hoodcloud/domain/reasons/reasons';

/** A reason in API form, with its message and severity. */
export function reasonView({ code, params }: Pick<Reason, 'code' | 'params'>): ReasonView {
  return {
    code,
    params: { ...params },
    sentence: messageOf({ code, params }),
    severity: severityOf({ code, params }),
  };
}

/** A reason from its two columns. Null when there is none, or when this release does not know its code. */
export function storedReason(code: string | null, params: unknown): ReasonView | null {
  if (code === null || !isReasonCode(code)) return null;
  return reasonView({ code, params: (params ?? {}) as Reason['params'] });
}

/** Reasons from a jsonb column of `Reason[]`. */
export function storedReasons(column: unknown): ReasonView[] {
  if (!Array.isArray(column)) return [];
  return column.flatMap((item: { code?: unknown; params?: unknown }) => {
    const view = typeof item?.code === 'string' ? storedReason(item.code, item.params) : null;
    return view ? [view] : [];
  });
}

function isReasonCode(code: string): code is ReasonCode {
  return Object.hasOwn(REASONS, code);
}
