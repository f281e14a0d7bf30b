/** Prints the CodeInterfaces of a source tree as JSON. Usage: print-code-interfaces.ts ROOT */
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { AGENT_CONFIG_SAMPLES } from './agent-config-samples.ts';
import { type CommanderCommand, describeCommands } from './command-breaks.ts';
import type { CodeInterfaces } from './interfaces.ts';
import type { Schema } from './schema-breaks.ts';

/** Paths below packages/. When a module moves, add its new path and keep the old one for the release. */
const MODULES = {
  hoodctl: ['cli/src/bin/hoodctl.ts'],
  hoodcloud: ['controlplane/src/bin/hoodcloud.ts'],
  agent: ['agent/src/bin/hoodcloud-agent.ts'],
  exitCodes: ['cli/src/core/exit-code.ts', 'cli/src/exit-code.ts'],
  settings: ['controlplane/src/config/config-schema.ts', 'controlplane/src/config-schema.ts'],
  metrics: ['controlplane/src/testing/telemetry/all-metrics.ts', 'controlplane/src/telemetry/testing/all-metrics.ts'],
  reasons: ['domain/src/reasons/reasons.ts', 'domain/src/reasons.ts'],
  agentConfig: ['agent/src/config/agent-config.ts', 'agent/src/agent-config.ts'],
};

interface ZodField {
  toJSONSchema(options: object): Schema;
  safeParse(value: unknown): { success: boolean; data?: unknown };
}

interface Metric {
  name: string;
  type: string;
  labelNames: string[];
  upperBounds?: number[];
}

const root = process.argv[2] ?? '.';

function pathOf(name: keyof typeof MODULES): string {
  const path = MODULES[name].map((candidate) => join(root, 'packages', candidate)).find(existsSync);
  if (path === undefined) throw new Error(`${MODULES[name]} is missing: add its new path to ${import.meta.filename}`);
  return path;
}

const load = (name: keyof typeof MODULES) => import(pathToFileURL(pathOf(name)).href);

/** The programs parse their arguments on import, so parsing is replaced by a function that keeps the command tree. */
async function commands(): Promise<CodeInterfaces['commands']> {
  const found: CodeInterfaces['commands'] = {};
  for (const name of ['hoodctl', 'hoodcloud', 'agent'] as const) {
    const { Command } = await import(createRequire(pathOf(name)).resolve('commander'));
    Command.prototype.parseAsync = async function (this: CommanderCommand): Promise<void> {
      Object.assign(found, describeCommands(this));
    };
    await load(name);
  }
  return found;
}

function settingsSchema(shape: Record<string, ZodField>): Schema {
  const fields = Object.entries(shape).map(([name, field]) => ({ name, field, unset: field.safeParse(undefined) }));
  return {
    type: 'object',
    required: fields.filter(({ unset }) => !unset.success).map(({ name }) => name),
    properties: Object.fromEntries(
      fields.map(({ name, field, unset }) => [
        name,
        { ...field.toJSONSchema({ io: 'input', unrepresentable: 'any' }), default: unset.data },
      ]),
    ),
  };
}

async function metrics(): Promise<CodeInterfaces['metrics']> {
  const all: Metric[] = (await load('metrics')).allMetrics().getMetricsAsArray();
  return Object.fromEntries(
    all.map(({ name, type, labelNames, upperBounds = [] }) => [
      name,
      { type, labels: labelNames, buckets: upperBounds },
    ]),
  );
}

async function agentConfigs(): Promise<CodeInterfaces['agentConfigs']> {
  const { parseAgentConfig } = await load('agentConfig');
  const parse = (content: object) => {
    try {
      return { parsed: parseAgentConfig('agent.yaml', JSON.stringify(content)) };
    } catch (error) {
      return { error: (error as Error).message };
    }
  };
  return Object.fromEntries(Object.entries(AGENT_CONFIG_SAMPLES).map(([name, content]) => [name, parse(content)]));
}

const { SETTINGS, DEV_SETTINGS, SECRETS } = await load('settings');
const interfaces: CodeInterfaces = {
  commands: await commands(),
  exitCodes: (await load('exitCodes')).EXIT,
  settings: { roles: settingsSchema(SETTINGS.shape), dev: settingsSchema(DEV_SETTINGS.shape) },
  secretSettings: SECRETS,
  metrics: await metrics(),
  reasonCodes: Object.keys((await load('reasons')).REASONS),
  agentConfigs: await agentConfigs(),
};
process.stdout.write(JSON.stringify(interfaces));
