import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { ChainView } from '@hoodcloud/contracts/http/chains';
import { pathOf } from '@hoodcloud/contracts/http/dashboard-paths';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import type { AnnounceRequest } from '@hoodcloud/contracts/http/upcoming-requests';
import { NativeSelect, SimpleGrid, Stack, Text, Textarea, TextInput } from '@mantine/core';
import { useMutation } from '@tanstack/react-query';
import { type FormEvent, useState } from 'react';
import { useNavigate } from 'react-router';
import { Loaded } from '../components/loaded.tsx';
import { PageHead } from '../components/page-head.tsx';
import { Panel } from '../components/panel.tsx';
import { RequestButton, RequestError } from '../components/request-button.tsx';
import { useChains } from '../live/queries.ts';
import { useSession } from '../session/session.tsx';

/** The form's values as typed, by the name of each input. */
export type AnnounceForm = (name: string) => string;

const COLUMNS = { base: 1, sm: 2 };

/** Adds an upgrade that no source announces, or an operator's own build for one that has no binary. */
export function AnnouncePage() {
  return (
    <>
      <PageHead title="Announce an upgrade" />
      <Loaded query={useChains()} what="the chains">
        {({ items }) => <Form chains={items.filter(({ binaries }) => binaries.length > 0)} />}
      </Loaded>
    </>
  );
}

function Form({ chains }: { readonly chains: readonly ChainView[] }) {
  const { api } = useSession();
  const navigate = useNavigate();
  const [chosen, choose] = useState('');
  const chain = chains.find(({ chain_profile_id }) => chain_profile_id === chosen) ?? chains[0];
  const announce = useMutation<UpcomingUpgradeView, Error, AnnounceForm>({
    mutationFn: (typed) => api.change('PUT', PATHS.announcement(typed('chain'), keyOf(typed)), requestOf(typed), null),
    onSuccess: ({ id }) => navigate(pathOf('upcomingUpgrade', id)),
  });
  const submit = (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const values = new FormData(event.currentTarget);
    announce.mutate((name) => String(values.get(name) ?? '').trim());
  };
  if (chain === undefined) return <Text c="dimmed">No chain has a profile yet. Add a host first.</Text>;
  return (
    <form onSubmit={submit}>
      <Panel title="The upgrade">
        <SimpleGrid cols={COLUMNS}>
          <NativeSelect
            name="chain"
            label="Chain"
            data={chains.map(({ chain_profile_id }) => chain_profile_id)}
            value={chain.chain_profile_id}
            onChange={(event) => choose(event.currentTarget.value)}
          />
          <NativeSelect name="binary_name" label="Component" data={chain.binaries.map(({ name }) => name)} />
          <TextInput name="version" label="Version" description="Give a version, a plan name or both." />
          <TextInput name="plan" label="Plan name" description="Joins your build to that governance plan." />
          <TextInput name="height" label="Height" description="The time is estimated from it." type="number" min={1} />
          <TextInput
            name="due_at"
            label="Deadline"
            description="Local time, instead of a height."
            type="datetime-local"
          />
        </SimpleGrid>
      </Panel>
      <Panel title="The binary, if it is built">
        <SimpleGrid cols={COLUMNS}>
          <TextInput name="url" label="Download URL" />
          <TextInput name="checksum" label="SHA-256 checksum" />
          <NativeSelect name="platform" label="Platform" data={['linux/amd64', 'linux/arm64']} />
          <TextInput name="member" label="Path inside the archive" />
        </SimpleGrid>
      </Panel>
      <Panel title="For your team">
        <SimpleGrid cols={COLUMNS}>
          <TextInput name="title" label="Title" maxLength={300} />
          <TextInput name="link" label="Link" />
        </SimpleGrid>
        <Textarea name="notes" label="Notes" mt="md" rows={3} maxLength={4000} />
      </Panel>
      <Stack>
        <RequestError error={announce.error} />
        <RequestButton scope="admin" pending={announce.isPending}>
          Announce
        </RequestButton>
      </Stack>
    </form>
  );
}

/** The key of the announcement, so that announcing the same upgrade again replaces it. */
function keyOf(typed: AnnounceForm): string {
  const name = [typed('binary_name'), typed('plan') || typed('version')].filter(Boolean).join('-');
  return (
    name
      .replaceAll(/[^A-Za-z0-9._+-]+/g, '-')
      .replace(/^[^A-Za-z0-9]+/, '')
      .slice(0, 100) || 'upgrade'
  );
}

/** The request without what was left empty. The server validates it and names the field. */
function requestOf(typed: AnnounceForm): Partial<AnnounceRequest> {
  const text = ['binary_name', 'version', 'plan', 'title', 'notes', 'link'].filter((name) => typed(name) !== '');
  const [url, checksum, member] = [typed('url'), typed('checksum').toLowerCase(), typed('member')];
  const file = { url, checksum: checksum.replace(/^(?:sha256:)?/, 'sha256:'), ...(member && { member }) };
  return {
    ...Object.fromEntries(text.map((name) => [name, typed(name)])),
    ...(typed('height') !== '' && { height: Number(typed('height')) }),
    ...(typed('due_at') !== '' && { due_at: new Date(typed('due_at')).toISOString() }),
    ...(`${url}${checksum}` !== '' && { artifacts: { [typed('platform')]: file } }),
  };
}
