import { Group, Title } from '@mantine/core';
import { type ReactNode, useEffect } from 'react';

/** The page title, also set on the browser tab, with optional content next to it. */
export function PageHead({ title, children }: { readonly title: string; readonly children?: ReactNode }) {
  useEffect(() => {
    document.title = `${title} · hoodcloud rollout`;
  }, [title]);
  return (
    <Group justify="space-between" align="center" mb="md" gap="sm">
      <Title order={1} size="h2">
        {title}
      </Title>
      {children}
    </Group>
  );
}
