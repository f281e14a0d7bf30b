import type { ReasonView } from '@hoodcloud/contracts/common/fields';
import type { ConditionView } from '@hoodcloud/contracts/http/conditions';
import type { Condition } from '@hoodcloud/domain/conditions/condition';
import { messageOf, REASONS, type Reason, type ReasonCode, severityOf } from '@hoodcloud/domain/reasons/reasons';

/** RFC 3339 in UTC. */
export function timestamp(date: Date): string {
  return date.toISOString();
}

export function timestampOrNull(date: Date | null): string | null {
  return date === null ? null : date.toISOString();
}

type Shown<Value> = Value extends Date ? string : Value;

/** The columns of a row that a view's schema has under the same name, with times as text. No other column is copied. */
export function shownColumns<Shape extends object, Row extends object>(
  { shape }: { readonly shape: Shape },
  row: Row,
): { [Name in keyof Shape & keyof Row]: Shown<Row[Name]> } {
  const shown: Record<string, unknown> = {};
  for (const name of Object.keys(shape)) {
    const value = row[name as keyof Row];
    if (value !== undefined) shown[name] = value instanceof Date ? timestamp(value) : value;
  }
  return shown as never;
}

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

/** The column `last_decision` of a rollout or group. */
export function waitingView<Kind>(column: unknown): { kind: Kind; until: string | null; reasons: ReasonView[] } | null {
  const decision = column as { kind: Kind; until?: string | null; reasons?: unknown } | null;
  return decision && { kind: decision.kind, until: decision.until ?? null, reasons: storedReasons(decision.reasons) };
}

export function conditionView(type: string, { status, reason }: Condition, since: Date | null = null): ConditionView {
  return { type, status, reason: reason && reasonView(reason), since: timestampOrNull(since) };
}
