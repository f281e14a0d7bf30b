import { Anchor, Group, Select, Text, TextInput } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';
import { type ReactNode, useState } from 'react';
import { Loaded } from '../components/loaded.tsx';
import { PageHead } from '../components/page-head.tsx';
import { useUrlFilter } from '../components/use-url-filter.ts';
import { useFleetSummary, useValidators } from '../live/queries.ts';
import { useCurrent } from '../live/use-current.ts';
import { ValidatorGrids } from '../signing/validator-grids.tsx';

/** Each row has a hundred elements, which are redrawn every few seconds. */
const ROWS = { atFirst: 50, atMost: 200 } as const;

/** Every validator's recent blocks, with those in trouble first. */
export function SigningPage(): ReactNode {
  const [filter, set] = useUrlFilter(['chain', 'name']);
  const [name] = useDebouncedValue(filter.name, 250);
  const [limit, setLimit] = useState<number>(ROWS.atFirst);
  const query = useValidators({ chain_profile_id: filter.chain, name, limit });
  const isCurrent = useCurrent(query);
  const chains = useFleetSummary('').data?.chains.map(({ chain_profile_id }) => chain_profile_id);
  return (
    <>
      <PageHead title="Signing">
        <Group component="search" className="filters" gap="sm">
          <TextInput
            aria-label="Name"
            placeholder="Find by name"
            maxLength={100}
            value={filter.name}
            onChange={(event) => set({ name: event.currentTarget.value })}
          />
          <Select
            aria-label="Chain"
            placeholder="Any chain"
            data={chains ?? []}
            value={filter.chain || null}
            onChange={(chain) => set({ chain })}
            searchable
            clearable
            clearButtonProps={{ 'aria-label': 'Any chain' }}
          />
        </Group>
      </PageHead>
      <Loaded query={query} what="the validators">
        {(page) =>
          page.items.length === 0 ? (
            <Text className="surface" p="lg" c="dimmed">
              {filter.chain || name ? 'No validators match.' : 'No node is a validator.'}
            </Text>
          ) : (
            <ValidatorGrids page={page} isCurrent={isCurrent}>
              {limit < ROWS.atMost ? (
                <Anchor component="button" inherit onClick={() => setLimit(ROWS.atMost)}>
                  Show more validators
                </Anchor>
              ) : (
                <span>Those in trouble are listed first. Filter to find the others.</span>
              )}
            </ValidatorGrids>
          )
        }
      </Loaded>
    </>
  );
}
