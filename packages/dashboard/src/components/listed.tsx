import type { ReactNode } from 'react';
import { itemsOf, type ListResult } from '../live/queries.ts';
import { Loaded } from './loaded.tsx';
import { type Column, VirtualRows } from './virtual-rows.tsx';

/** An API list as a table, with its loading, error and empty states. */
export function Listed<Item>({
  list,
  what,
  ...rows
}: {
  readonly list: ListResult<Item>;
  /** The name shown to the user, such as `rollouts`. */
  readonly what: string;
  readonly columns: readonly Column<Item>[];
  readonly idOf: (item: Item) => string;
  readonly empty: ReactNode;
  readonly onSight?: (inSight: readonly Item[]) => void;
}) {
  const { hasNextPage, isFetchingNextPage, fetchNextPage } = list;
  const more = { hasMore: hasNextPage && !isFetchingNextPage, load: () => void fetchNextPage() };
  return (
    <Loaded query={list} what={what}>
      {(data) => <VirtualRows label={what} items={itemsOf(data)} more={more} {...rows} />}
    </Loaded>
  );
}
