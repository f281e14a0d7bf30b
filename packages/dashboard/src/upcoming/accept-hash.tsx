import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { Stack } from '@mantine/core';
import { useMutation } from '@tanstack/react-query';
import { ControlButton } from '../components/control-button.tsx';
import { RequestButton, RequestError } from '../components/request-button.tsx';
import { useSession } from '../session/session.tsx';

const DOWNLOAD_MS = 20 * 60_000;

/** Shows the hashes of one download first, and accepts exactly those. */
export function AcceptHash({ id }: { readonly id: string }) {
  const { api } = useSession();
  const path = PATHS.upcomingAcceptHash(id);
  const download = useMutation<UpcomingUpgradeView, Error>({
    mutationFn: () => api.change('POST', `${path}?dry_run=true`, {}, null, DOWNLOAD_MS),
  });
  const hashed = download.data?.draft?.files.filter(({ accepted_by }) => accepted_by !== null) ?? [];
  const checksums = Object.fromEntries(hashed.map(({ platform, checksum }) => [platform, checksum]));
  return (
    <Stack className="section-note" gap="xs" aria-live="polite">
      <RequestError error={download.error} />
      {download.data === undefined ? (
        <RequestButton scope="admin" variant="default" pending={download.isPending} onClick={() => download.mutate()}>
          Download and show the hash
        </RequestButton>
      ) : (
        <>
          {hashed.length === 0 && 'The release publishes the checksums after all.'}
          {hashed.map(({ platform, checksum }) => (
            <span key={platform} className="checksum">
              {platform}: {checksum}
            </span>
          ))}
          <div>
            <ControlButton
              label="Accept the hash"
              scope="admin"
              plain={false}
              question={() => ({
                title: 'Accept the hash of this download',
                consequence:
                  'Every node will get exactly this file, but nothing proves that its publisher built it. ' +
                  'Compare the hash with another source if you can.',
                button: 'Accept',
                grave: true,
                send: (client, _answers, reason) =>
                  client.change('POST', path, { checksums, reason }, null, DOWNLOAD_MS),
              })}
            />
          </div>
        </>
      )}
    </Stack>
  );
}
