/** The command to suggest after an error, by problem code. Other codes fall back to the HTTP status. */
const BY_CODE: Readonly<Record<string, string>> = {
  rollout_active: 'hoodctl rollout list   (then wait for the running or paused one, or: hoodctl rollout cancel ID)',
  control_refused: 'hoodctl rollout status ID   ("Actions" lists what is allowed now)',
  illegal_transition: 'check its current status: hoodctl rollout status ID',
  plan_changed: 'repeat the command that made the plan, and review the new one',
  plan_expired: 'repeat the command that made the plan',
  plan_started: 'hoodctl rollout list',
  node_name_taken: 'hoodctl node list --name NAME',
  api_key_name_taken: 'hoodctl api-key list',
  scope_granted_already: 'hoodctl grant list',
  rollout_not_found: 'hoodctl rollout list',
  rollout_node_not_found: 'hoodctl rollout nodes ID',
  rollout_group_not_found: 'hoodctl group list',
  node_not_found: 'hoodctl node list',
  component_not_found: 'hoodctl node show NODE',
  incident_not_found: 'hoodctl incident list',
  api_key_not_found: 'hoodctl api-key list',
  manifest_needs_signature: 'commit the manifest to the config directory, or sign it: minisign -Sm FILE',
  channel_in_file: 'hoodctl notification list',
  invalid_channel_secret: 'hoodctl notification add --help',
  notification_channel_not_found: 'hoodctl notification list',
  plan_not_found: 'hoodctl plan list',
};

const BY_STATUS: Readonly<Record<number, string>> = {
  400: 'fix the errors above; for usage: hoodctl COMMAND --help',
  401: 'hoodctl login --url URL   (the key is unknown or was revoked)',
  403: 'ask an admin for a key with that scope: hoodctl api-key create NAME --scope SCOPE',
  404: 'list what exists: hoodctl rollout list, hoodctl node list, hoodctl group list',
  409: 'check its current status: hoodctl rollout status ID, hoodctl group status ID',
  412: 'it changed in the meantime; check its current status: hoodctl rollout status ID',
  413: 'send a smaller request',
  422: 'fix the errors above, then preview the rollout: hoodctl rollout plan --help',
  429: 'wait a minute, then try again',
};

/** What to do next. Every error gets a suggestion. */
export function nextCommand(status: number, code: string): string {
  return (
    BY_CODE[code] ??
    BY_STATUS[status] ??
    'try again in a few seconds; if the error persists, check the log of the "api" role'
  );
}
