import type { CreatedApiKey } from '@hoodcloud/contracts/http/api-keys';
import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import { Stack } from '@mantine/core';
import { useMutation } from '@tanstack/react-query';
import { CopyText } from '../components/copy-text.tsx';
import { RequestButton, RequestError } from '../components/request-button.tsx';
import { Section } from '../components/section.tsx';
import { useSession } from '../session/session.tsx';

/** Creates a key that opens only the iCalendar feed, and shows the feed's URL with it. */
export function FeedLink() {
  const { api } = useSession();
  const create = useMutation<CreatedApiKey, Error>({
    mutationFn: () => api.post(PATHS.apiKeys, { name: `calendar-${Date.now().toString(36)}`, scopes: ['calendar'] }),
    gcTime: 0, // the response holds the secret
  });
  const key = create.data;
  return (
    <Section title="Calendar feed">
      <Stack className="section-note" gap="xs">
        Subscribe in any calendar that reads iCalendar. Anyone who has the link can see these upgrades, and nothing
        else.
        <RequestError error={create.error} />
        {key === undefined ? (
          <RequestButton scope="admin" variant="default" pending={create.isPending} onClick={() => create.mutate()}>
            Create a feed link
          </RequestButton>
        ) : (
          <>
            <CopyText
              text={`${location.origin}${PATHS.calendarFeed}?${new URLSearchParams({ key: key.secret })}`}
              what="the feed link"
            />
            <span>It is shown only once. To end it, run hoodctl api-key revoke {key.name}.</span>
          </>
        )}
      </Stack>
    </Section>
  );
}
