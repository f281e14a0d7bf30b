import { upcomingStateText } from '@hoodcloud/domain/upcoming/upcoming-state';
import '../upcoming/upcoming.css';
import { DASHBOARD_PATHS } from '@hoodcloud/contracts/http/dashboard-paths';
import { Button, Group, SegmentedControl, Text } from '@mantine/core';
import { Link } from 'react-router';
import { Loaded } from '../components/loaded.tsx';
import { PageHead } from '../components/page-head.tsx';
import { useUrlFilter } from '../components/use-url-filter.ts';
import { itemsOf, useUpcoming, useUpgradeSources } from '../live/queries.ts';
import { Agenda } from '../upcoming/agenda.tsx';
import { FeedLink } from '../upcoming/feed-link.tsx';
import { SourceList } from '../upcoming/source-list.tsx';

const FILTERS = [
  { value: 'open', label: 'Open' },
  { value: 'done', label: 'Done' },
  { value: 'cancelled', label: 'Canceled' },
];

/** The calendar: every chain's upgrades by day, and the sources that announce them. */
export function UpcomingPage() {
  const [filter, set] = useUrlFilter(['state']);
  const state = FILTERS.find(({ value }) => value === filter.state)?.value ?? 'open';
  const list = useUpcoming(state);
  const sources = useUpgradeSources();
  const failing = sources.data?.items.filter(({ status }) => status === 'failing').length ?? 0;
  return (
    <>
      <PageHead title="Upcoming">
        <Group gap="xs">
          <SegmentedControl
            aria-label="State"
            value={state}
            onChange={(value) => set({ state: value })}
            data={FILTERS}
          />
          <Button component={Link} to={DASHBOARD_PATHS.announce}>
            Announce an upgrade
          </Button>
        </Group>
      </PageHead>
      <div className="sections">
        {failing > 0 && (
          <p className="notice" data-tone="warn">
            {failing === 1 ? 'A source is' : `${failing} sources are`} failing, so upgrades may be missing here.{' '}
            <a href="#sources">See why</a>
          </p>
        )}
        <Loaded query={list} what="the upgrades">
          {(data) =>
            itemsOf(data).length === 0 ? (
              <Text className="surface" p="lg" c="dimmed">
                {state === 'open' ? 'No upgrade has been announced.' : `No upgrade is ${upcomingStateText(state)}.`}
              </Text>
            ) : (
              <Agenda upgrades={itemsOf(data)} />
            )
          }
        </Loaded>
        {list.hasNextPage && (
          <Button variant="default" loading={list.isFetchingNextPage} onClick={() => void list.fetchNextPage()}>
            Show more
          </Button>
        )}
        <div className="section-columns" id="sources">
          <Loaded query={sources} what="the sources">
            {({ items }) => <SourceList sources={items} />}
          </Loaded>
          <FeedLink />
        </div>
      </div>
    </>
  );
}
