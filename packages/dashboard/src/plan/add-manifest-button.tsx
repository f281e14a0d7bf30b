import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { Question } from '../components/ask-reason.tsx';
import { ControlButton } from '../components/control-button.tsx';

/** Stores a manifest in the control plane, as `hoodctl manifest push` does. */
export function AddManifestButton({ chain }: { readonly chain: string }) {
  const question = (): Question => ({
    title: `Add a manifest to ${chain}`,
    consequence: 'The manifest is validated and stored. Nothing is rolled out.',
    button: 'Add',
    fields: [
      { name: 'id', label: 'Upgrade ID', description: 'The upgrade_id of the manifest' },
      { name: 'content', label: 'Manifest', description: 'YAML', type: 'lines' },
      {
        name: 'signature',
        label: 'Signature',
        description: 'Its .minisig file, if signed manifests are required',
        type: 'lines',
        optional: true,
      },
    ],
    send: (api, { id = '', content, signature }, reason) => {
      const path = PATHS.chainManifest(chain, encodeURIComponent(id.trim()));
      return api.change('PUT', path, { content, ...(signature && { signature }), reason }, null);
    },
  });
  return <ControlButton label="Add a manifest" scope="admin" question={question} />;
}
