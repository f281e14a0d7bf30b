/**
 * Every generator whose output is checked in. `npm run generate` runs them in this order, and `npm run check` fails
 * if an output is out of date. `outputs` are files or directories relative to the repository root. A generator is
 * skipped if the path in `needs` does not exist.
 * @type {{ name: string, command: string[], cwd?: string, outputs: string[], needs: string, stores?: boolean }[]}
 */
export const GENERATORS = [
  {
    name: 'client-list',
    command: ['node', 'tools/generate/client-list.mjs'],
    outputs: ['packages/contracts/src/presets/client-list.ts'],
    needs: 'tools/generate/client-list.mjs',
  },
  {
    name: 'wire',
    command: ['npx', 'buf', 'generate'],
    cwd: 'packages/contracts',
    outputs: ['packages/contracts/src/wire/gen'],
    needs: 'packages/contracts/buf.gen.yaml',
  },
  {
    name: 'database',
    command: ['npx', 'tsx', 'tools/generate/database.ts'],
    outputs: ['packages/controlplane/src/db/generated', 'packages/controlplane/src/db/schema.sql'],
    needs: 'tools/generate/database.ts',
    stores: true,
  },
  {
    name: 'state-machines',
    command: ['npx', 'tsx', 'tools/generate/state-machines.ts'],
    outputs: ['docs/state-machines'],
    needs: 'tools/generate/state-machines.ts',
  },
  {
    name: 'guards',
    command: ['npx', 'tsx', 'tools/generate/guards.ts'],
    outputs: ['docs/reference/guards.md'],
    needs: 'tools/generate/guards.ts',
  },
  {
    name: 'why-it-waits',
    command: ['npx', 'tsx', 'tools/generate/why-it-waits.ts'],
    outputs: ['docs/reference/why-it-waits.md'],
    needs: 'tools/generate/why-it-waits.ts',
  },
  {
    name: 'import-defects',
    command: ['npx', 'tsx', 'tools/generate/import-defects.ts'],
    outputs: ['docs/reference/import-defects.md'],
    needs: 'tools/generate/import-defects.ts',
  },
  {
    name: 'hoodctl',
    command: ['npx', 'tsx', 'tools/generate/hoodctl-reference.ts'],
    outputs: ['docs/reference/hoodctl.md'],
    needs: 'tools/generate/hoodctl-reference.ts',
  },
  {
    name: 'configuration',
    command: ['npx', 'tsx', 'tools/generate/configuration.ts'],
    outputs: ['docs/reference/configuration.md'],
    needs: 'tools/generate/configuration.ts',
  },
  {
    name: 'agent-yaml',
    command: ['npx', 'tsx', 'tools/generate/agent-yaml.ts'],
    outputs: ['docs/reference/agent-yaml.md'],
    needs: 'tools/generate/agent-yaml.ts',
  },
  {
    name: 'file-references',
    command: ['npx', 'tsx', 'tools/generate/file-references.ts'],
    outputs: ['docs/reference/chain-files.md', 'docs/reference/manifest.md'],
    needs: 'tools/generate/file-references.ts',
  },
  {
    name: 'presets',
    command: ['npx', 'tsx', 'tools/generate/presets.ts'],
    outputs: ['docs/reference/presets.md'],
    needs: 'tools/generate/presets.ts',
  },
  {
    name: 'metrics',
    command: ['npx', 'tsx', 'tools/generate/metrics.ts'],
    outputs: ['docs/reference/metrics.md'],
    needs: 'tools/generate/metrics.ts',
  },
  {
    name: 'performance',
    command: ['npx', 'tsx', 'tools/generate/performance.ts'],
    outputs: ['docs/performance.md'],
    needs: 'test/bench/results',
  },
  {
    name: 'openapi',
    command: ['npx', 'tsx', 'tools/generate/openapi.ts'],
    outputs: ['packages/contracts/openapi.json'],
    needs: 'tools/generate/openapi.ts',
  },
  {
    name: 'asyncapi',
    command: ['npx', 'tsx', 'tools/generate/asyncapi.ts'],
    outputs: ['packages/contracts/asyncapi.json'],
    needs: 'tools/generate/asyncapi.ts',
  },
  {
    name: 'json-schemas',
    command: ['npx', 'tsx', 'tools/generate/json-schemas.ts'],
    outputs: ['packages/contracts/schemas'],
    needs: 'tools/generate/json-schemas.ts',
  },
];
