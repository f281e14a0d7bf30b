import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Changes a copy of 0.1.0, given its `packages` directory. */
export type Edit = (packages: string) => void;

function replace(file: string, from: string | RegExp, to: string): Edit {
  return (packages) => {
    const text = readFileSync(join(packages, file), 'utf8');
    const changed = text.replace(from, to);
    if (changed === text) throw new Error(`${file} does not contain ${from}`);
    writeFileSync(join(packages, file), changed);
  };
}

/** Sets a value in a JSON file by a path of keys separated by spaces; undefined deletes it. */
function set(file: string, path: string, value: unknown): Edit {
  return (packages) => {
    const document = JSON.parse(readFileSync(join(packages, file), 'utf8'));
    const keys = path.split(' ');
    const last = keys.pop() ?? '';
    keys.reduce((node, key) => node[key], document)[last] = value;
    writeFileSync(join(packages, file), JSON.stringify(document));
  };
}

const create =
  (file: string): Edit =>
  (packages) =>
    writeFileSync(join(packages, file), 'select 1;\n');
const remove =
  (file: string): Edit =>
  (packages) =>
    rmSync(join(packages, file));
const api = (path: string, value: unknown) => set('contracts/openapi.json', path, value);
const apiSchema = (path: string, value: unknown) => api(`components schemas ${path}`, value);
const events = (path: string, value: unknown) => set('contracts/asyncapi.json', path, value);
const fileSchema = (name: string, path: string, value: unknown) =>
  set(`contracts/schemas/${name}.schema.json`, path, value);

const PROTO = 'contracts/proto/hoodcloud/agent/v1/agent.proto';
const AGENT_CONFIG = 'agent/src/agent-config.ts';
const AGENT_CLI = 'agent/src/bin/hoodcloud-agent.ts';
const CREATE_FLAGS = 'cli/src/rollouts/rollout-request.ts';
const SETTINGS = 'controlplane/src/config-schema.ts';
const METRICS = 'controlplane/src/gateway/gateway-metrics.ts';
const REASONS = 'domain/src/reasons.ts';
const MIGRATIONS = 'controlplane/src/db/migrations';
const SCHEMA_DUMP = 'controlplane/src/db/schema.sql';
const PAUSE = 'paths /api/v1/rollouts/{id}/pause post';

/** Each break with the area and (a part of) the line that must report it. */
export const BREAKS: readonly (readonly [string, Edit])[] = [
  ['openapi: GET /api/v1/approvals was removed', api('paths /api/v1/approvals', undefined)],
  ['openapi: response 200.max_in_flight was removed', apiSchema('RolloutDetail properties max_in_flight', undefined)],
  ['openapi: body.reason is now required', apiSchema('ControlInput required', ['reason'])],
  ['openapi: parameters.query.dry_run was removed', api(`${PAUSE} parameters 0 name`, 'dry')],
  ['openapi: no longer accepts the credentials', api(`${PAUSE} security`, [{ bearer: ['admin'] }])],
  ['openapi: response 412 was removed', api(`${PAUSE} responses 412`, undefined)],
  ['events: channel rollout_paused was removed', events('channels rollout_paused', undefined)],
  ['events: channel rollout_started: subject changed', events('channels rollout_started address', 'started')],
  [
    'events: payload.seq may now be string',
    events('components schemas RolloutCreated properties seq', { type: 'string' }),
  ],
  [
    'proto: "sent_at" on message "Heartbeat" was deleted',
    replace(PROTO, /(message Heartbeat \{[^}]*?)google\S+ sent_at = 1;/, '$1reserved 1;'),
  ],
  ['proto: RPC "Join" on service', replace(PROTO, /rpc Join.*/, '')],
  [
    'files: upgrade-manifest.schema.json.hooks was removed',
    fileSchema('upgrade-manifest', 'properties hooks', undefined),
  ],
  ['files: chain-profile.schema.json.quorum is now required', fileSchema('chain-profile', 'required', ['quorum'])],
  [
    'files: chain-runtime.schema.json.budgets was removed',
    fileSchema('chain-runtime', 'properties budgets', undefined),
  ],
  ['agent.yaml: sample "complete" is rejected', replace(AGENT_CONFIG, 'cwd: optional', 'workdir: optional')],
  ['agent.yaml: restart_delay_ms changed from 1000 to 5000', replace(AGENT_CONFIG, '600_000), 1000', '600_000), 5000')],
  ['cli: hoodctl rollout create --retry-failed was removed', replace(CREATE_FLAGS, /\.option\('--retry-failed.*/, '')],
  ['cli: hoodctl whoami was removed', replace('cli/src/program.ts', 'addWhoamiCommand(program, act);', '')],
  ['cli: hoodctl --output: default changed', replace('cli/src/program.ts', "default('table')", "default('json')")],
  [
    'cli: hoodcloud dev --data-dir is now required',
    replace('controlplane/src/bin/hoodcloud.ts', "option('--data-dir", "requiredOption('--data-dir"),
  ],
  ['cli: hoodcloud-agent join -t was removed', replace(AGENT_CLI, '-t, --token', '--token')],
  ['cli: hoodcloud-agent leave --force: value changed', replace(AGENT_CLI, "'--force'", "'--force <why>'")],
  ['cli: exit code.timedOut changed from 5 to 6', replace('cli/src/exit-code.ts', 'timedOut: 5', 'timedOut: 6')],
  ['settings: roles.HOODCLOUD_TASK_QUEUE was removed', replace(SETTINGS, 'HOODCLOUD_TASK_QUEUE:', 'HOODCLOUD_QUEUE:')],
  ['settings: roles.HOODCLOUD_HEARTBEAT_SECONDS: maximum was tightened', replace(SETTINGS, '.max(10)', '.max(8)')],
  ['settings: dev.HOODCLOUD_API_PORT: default changed', replace(SETTINGS, 'port.default(8080)', 'port.default(80)')],
  ['settings: HOODCLOUD_NATS_URL_FILE was removed', replace(SETTINGS, "  'HOODCLOUD_NATS_URL',", '')],
  ['metrics: hoodcloud_gateway_connected_agents was removed', replace(METRICS, '_connected_agents', '_agents')],
  [
    'metrics: hoodcloud_gateway_refused_streams_total: label status was removed',
    replace(METRICS, "['status']", "['code']"),
  ],
  ['reasons: not_started was removed', replace(REASONS, 'not_started:', 'unstarted:')],
  ['migrations: 0001_nodes.sql was edited', create(`${MIGRATIONS}/0001_nodes.sql`)],
  ['migrations: 0013_audit.sql was removed', remove(`${MIGRATIONS}/0013_audit.sql`)],
  ['migrations: 0023_late.sql sorts before', create(`${MIGRATIONS}/0023_late.sql`)],
  ['database: column agent_sessions.boot_id was removed', replace(SCHEMA_DUMP, '  boot_id text not null,\n', '')],
];

/** At least one addition in each area. */
export const ADDITIONS: readonly Edit[] = [
  api('paths /api/v1/forks', { get: { responses: {} } }),
  apiSchema('ControlInput properties note', { type: 'string' }),
  apiSchema('RolloutDetail properties note', { type: 'string' }),
  apiSchema('RolloutDetail properties status enum 99', 'forking'),
  events('components schemas RolloutCreated properties note', { type: 'string' }),
  replace(PROTO, 'message Heartbeat {', 'message Heartbeat {\n  string note = 99;'),
  fileSchema('upgrade-manifest', 'properties note', { type: 'string' }),
  replace(AGENT_CONFIG, 'cwd: optional', 'note: optional(text, null), cwd: optional'),
  replace(CREATE_FLAGS, ".option('--retry-failed", ".option('--note <text>').option('--retry-failed"),
  replace(SETTINGS, 'HOODCLOUD_TASK_QUEUE:', 'HOODCLOUD_NOTE: text.optional(), HOODCLOUD_TASK_QUEUE:'),
  replace(METRICS, "['status']", "['status', 'note']"),
  replace(REASONS, 'not_started:', "noted: { severity: 'info', sentence: 'Noted.' }, not_started:"),
  create(`${MIGRATIONS}/0035_note.sql`),
  replace(SCHEMA_DUMP, '  boot_id text not null,\n', '  boot_id text not null,\n  note text,\n'),
];
