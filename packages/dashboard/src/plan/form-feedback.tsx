import type { FieldError } from '@hoodcloud/contracts/http/problem';
import { Button, Group, Text } from '@mantine/core';
import type { ReactNode } from 'react';
import { ApiError } from '../api/api-client.ts';
import { ReasonMessages } from '../components/why.tsx';
import { type FieldProblems, fieldProblems } from './plan-form.ts';

/** Maps the server's errors, or a plan's violations, to form fields. */
export function problemsOf(
  error: Error | null,
  plan: { readonly violations: readonly FieldError[] } | undefined,
): ReturnType<typeof fieldProblems> {
  if (error instanceof ApiError) return fieldProblems(error.errors);
  return { fields: fieldProblems(plan?.violations ?? []).fields, rest: [] };
}

/** A failed request, with the errors that no field shows. */
export function Refusal({ error, sentences }: { readonly error: Error | null; readonly sentences: readonly string[] }) {
  if (error === null) return null;
  return (
    <div role="alert" className="plan-refusal">
      <ReasonMessages title="Request failed" severity="critical" of={[error.message, ...sentences]} />
    </div>
  );
}

/** A form's submit button. It points out input errors, which may have scrolled out of sight. */
export function ShowPlan({ loading, typed }: { readonly loading: boolean; readonly typed: FieldProblems }) {
  const hasErrors = Object.keys(typed).length > 0;
  return (
    <Group mt="lg">
      <Button type="submit" loading={loading}>
        Show the plan
      </Button>
      <Text size="sm" role="status" c={hasErrors ? 'var(--mantine-color-error)' : 'dimmed'}>
        {hasErrors ? 'Correct the marked fields above.' : 'This does not change anything.'}
      </Text>
    </Group>
  );
}

function reveal(element: HTMLElement | null): void {
  element?.scrollIntoView({ block: 'start' });
}

/** Scrolls to a plan when it arrives, since the form above it is taller than most windows. */
export function PlanResult({ children }: { readonly children: ReactNode }) {
  return (
    <div ref={reveal} className="plan-result">
      {children}
    </div>
  );
}
