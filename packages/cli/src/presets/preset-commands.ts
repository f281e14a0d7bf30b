import type { Preset, Recognition } from '@hoodcloud/contracts/presets/clients/preset';
import { PRESET_NAMES, PRESETS, presetNamed, unknownPresetMessage } from '@hoodcloud/contracts/presets/presets';
import { RECOGNITIONS } from '@hoodcloud/contracts/presets/recognitions';
import type { Command } from 'commander';
import { stringify } from 'yaml';
import type { Act, CommandIo } from '../command/command-io.ts';
import { UsageError } from '../core/cli-error.ts';
import { renderPairs, renderTable } from '../output/table.ts';

interface PresetView extends Preset {
  readonly name: string;
  readonly evidence: 'real_client' | 'documentation';
  readonly recognition: readonly Recognition[];
}

const WHAT_IS_TESTED = 'The tests cover health probes. Release locations always rest on documentation.';

/** `hoodctl preset …`. Presets are built in, so these commands need no control plane. */
export function addPresetCommands(program: Command, act: Act): void {
  const preset = program.command('preset').description('show the built-in client presets that a profile can extend');
  preset.command('list').description('list presets, and which were run against the real client').action(act(list));
  preset
    .command('show')
    .argument('<preset>', 'the name of a preset')
    .description("show a preset's endpoints, health rules, timeouts, releases and hazards")
    .action(act(show));
}

async function list(io: CommandIo): Promise<void> {
  const views = PRESET_NAMES.map((name) => viewOf(name, PRESETS[name]));
  const rows = views.map((view) => [view.name, view.title, view.binary ?? 'any', evidenceText(view)]);
  io.answerVerbatim(views, () => renderTable(['preset', 'client', 'binary', 'evidence'], rows));
  io.remark(WHAT_IS_TESTED);
}

async function show(io: CommandIo, [name = '']: readonly string[]): Promise<void> {
  const preset = presetNamed(name);
  if (preset === null) throw new UsageError(unknownPresetMessage(name), { next: 'hoodctl preset list' });
  io.answerVerbatim(viewOf(name, preset), renderPreset);
  io.remark(WHAT_IS_TESTED);
}

function viewOf(name: string, preset: Preset): PresetView {
  const evidence = preset.tested_with.length > 0 ? 'real_client' : 'documentation';
  return { name, evidence, ...preset, recognition: RECOGNITIONS.filter((one) => one.preset === name) };
}

function evidenceText({ tested_with }: Preset): string {
  return tested_with.length > 0 ? `run against ${tested_with.join(', ')}` : 'documentation only';
}

function renderPreset(view: PresetView): string {
  const { name, endpoints, hazards, recognition, health, timing, releases, budgets, node_types } = view;
  const lines = (items: readonly string[]) => [...new Set(items)].join('\n') || undefined;
  const summary = renderPairs([
    ['Preset', `${name} (${view.title})`],
    ['Evidence', evidenceText(view)],
    ['Binaries', lines(recognition.flatMap(({ programs }) => programs))],
    ['Images', lines(recognition.flatMap(({ images = [] }) => images))],
    ['Endpoints', lines(endpoints.map(endpointText))],
    [
      'Required steps',
      lines(
        (view.required_steps ?? []).map(({ since, oldest }) => `${since} and later upgrade from ${oldest} or later`),
      ),
    ],
    ['Hazards', lines(hazards)],
  ]);
  const yaml = (value: object) => stringify(value, { lineWidth: 0, aliasDuplicateObjects: false });
  const binaries = [{ name: view.binary ?? 'BINARY', releases }];
  const profile = yaml({ node_types, binaries, health: { ...health, ...timing } });
  return `${summary}\n# Defaults for profile.yaml\n${profile}\n# Defaults for runtime.yaml\n${yaml({ budgets })}`;
}

function endpointText({ name, required, how_to_enable }: Preset['endpoints'][number]): string {
  return `${name === 'metrics' ? 'metrics_url' : `endpoints.${name}`}${required ? '' : ' (optional)'}: ${how_to_enable}`;
}
