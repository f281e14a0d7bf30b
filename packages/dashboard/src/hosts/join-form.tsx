import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { CreatedEnrollmentToken, CreateEnrollmentTokenInput } from '@hoodcloud/contracts/http/enrollment';
import { Checkbox, Group, Stack, TextInput } from '@mantine/core';
import { useMutation } from '@tanstack/react-query';
import { type FormEvent, useState } from 'react';
import { RequestButton, RequestError } from '../components/request-button.tsx';
import { useSession } from '../session/session.tsx';

/** Creates an enrollment token, and with it the command that a host runs. */
export function JoinForm({ onCreated }: { readonly onCreated: (token: CreatedEnrollmentToken) => void }) {
  const { api } = useSession();
  const [hosts, setHosts] = useState('1');
  const [address, setAddress] = useState('');
  const [approval, setApproval] = useState(false);
  const create = useMutation<CreatedEnrollmentToken, Error, CreateEnrollmentTokenInput>({
    mutationFn: (request) => api.post(PATHS.enrollmentTokens, request),
    onSuccess: onCreated,
    gcTime: 0, // the response holds the secret
  });
  const submit = (event: FormEvent) => {
    event.preventDefault();
    const gateway = address.trim();
    create.mutate({ max_uses: Number(hosts), requires_approval: approval, ...(gateway && { address: gateway }) });
  };
  return (
    <form onSubmit={submit}>
      <Stack gap="sm">
        <Group align="start" className="filters">
          <TextInput
            label="Number of hosts"
            description="How often the command can be used."
            type="number"
            min={1}
            required
            value={hosts}
            onChange={(event) => setHosts(event.currentTarget.value)}
          />
          <TextInput
            label="Gateway address"
            description="Optional: host:port as the hosts reach it."
            value={address}
            onChange={(event) => setAddress(event.currentTarget.value)}
          />
        </Group>
        <Checkbox
          label="Approve each node before it can connect"
          checked={approval}
          onChange={(event) => setApproval(event.currentTarget.checked)}
        />
        <RequestError error={create.error} />
        <RequestButton scope="admin" pending={create.isPending}>
          Create the command
        </RequestButton>
      </Stack>
    </form>
  );
}
