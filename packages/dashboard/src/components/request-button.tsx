import type { Scope } from '@hoodcloud/contracts/http/scopes';
import { Alert, Button, Group, Text } from '@mantine/core';
import { ApiError } from '../api/api-client.ts';
import { useLive } from '../live/live.tsx';
import { useIdentity, useMay } from '../session/identity.tsx';

/** Sends a request without a dialog, or submits its form. Disabled while disconnected or without the scope. */
export function RequestButton({
  scope,
  pending,
  variant = 'filled',
  onClick,
  children,
}: {
  readonly scope: Scope;
  readonly pending: boolean;
  readonly variant?: 'filled' | 'default';
  readonly onClick?: () => void;
  readonly children: string;
}) {
  const may = useMay(scope);
  const known = useIdentity() !== undefined;
  const live = useLive().kind === 'live';
  return (
    <Group gap="sm">
      <Button
        type={onClick ? 'button' : 'submit'}
        variant={variant}
        loading={pending}
        disabled={!may || !live}
        onClick={onClick}
      >
        {children}
      </Button>
      {known && !may && <Text size="sm">Requires the {scope} scope.</Text>}
    </Group>
  );
}

/** Why a form's request failed, with the error of each field. Shows nothing without an error. */
export function RequestError({ error }: { readonly error: Error | null }) {
  if (error === null) return null;
  const fields = error instanceof ApiError ? error.errors : [];
  return (
    <Alert color="red" variant="outline" role="alert" title="Request failed">
      {error.message}
      {fields.map(({ field, message }) => (
        <div key={`${field} ${message}`}>{field === '' ? message : `${field.replace(/^body\./, '')}: ${message}`}</div>
      ))}
    </Alert>
  );
}
