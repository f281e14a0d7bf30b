import { pathOf } from '@hoodcloud/contracts/http/dashboard-paths';
import { Anchor } from '@mantine/core';
import type { ReactNode } from 'react';
import { Link } from 'react-router';

/** A link to the page of one node, rollout or other resource, in the style of the text around it. */
export function linkTo(page: Parameters<typeof pathOf>[0], id: string, text: ReactNode): ReactNode {
  return (
    <Anchor component={Link} to={pathOf(page, id)} inherit>
      {text}
    </Anchor>
  );
}
