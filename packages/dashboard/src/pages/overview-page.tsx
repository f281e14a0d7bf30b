import '../overview/overview.css';
import { DASHBOARD_PATHS } from '@hoodcloud/contracts/http/dashboard-paths';
import type { Overview } from '@hoodcloud/contracts/http/overview';
import { Button, Group } from '@mantine/core';
import { useState } from 'react';
import { Link, useLocation } from 'react-router';
import { Loaded } from '../components/loaded.tsx';
import { PageHead } from '../components/page-head.tsx';
import { HostGuide } from '../hosts/host-guide.tsx';
import { useOverview } from '../live/queries.ts';
import { useCurrent } from '../live/use-current.ts';
import { AttentionList } from '../overview/attention-list.tsx';
import { ChainList } from '../overview/chain-list.tsx';
import { ComingList } from '../overview/coming-list.tsx';
import { HeadlineFigures } from '../overview/headline-figures.tsx';
import { RunningList } from '../overview/running-list.tsx';

/** The start page. An empty installation gets the guide to its first host instead. */
export function OverviewPage() {
  const query = useOverview();
  const isCurrent = useCurrent(query);
  const visit = useLocation().key;
  // The guide stays when its host arrives, until the user navigates.
  const [guidedVisit, setGuidedVisit] = useState<string | null>(null);
  if (guidedVisit === visit || (query.data !== undefined && isEmpty(query.data))) {
    return (
      <>
        <PageHead title="Add your first host" />
        <HostGuide onStarted={() => setGuidedVisit(visit)} />
      </>
    );
  }
  return (
    <>
      <PageHead title="Overview">
        <Group gap="xs">
          <Button component={Link} to={DASHBOARD_PATHS.addHost} variant="default">
            Add hosts
          </Button>
          <Button component={Link} to={DASHBOARD_PATHS.newPlan}>
            Plan a rollout
          </Button>
        </Group>
      </PageHead>
      <Loaded query={query} what="the overview">
        {(overview) => (
          <div className="sections">
            <HeadlineFigures overview={overview} isCurrent={isCurrent} />
            <div className="section-columns">
              <AttentionList overview={overview} />
              <ComingList overview={overview} />
            </div>
            <RunningList running={overview.running} />
            <ChainList chains={overview.chains} />
          </div>
        )}
      </Loaded>
    </>
  );
}

function isEmpty({ nodes, attention_total, upcoming_total, running }: Overview): boolean {
  return nodes === 0 && attention_total === 0 && upcoming_total === 0 && running.length === 0;
}
