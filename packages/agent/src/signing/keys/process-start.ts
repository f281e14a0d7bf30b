import { readlink } from 'node:fs/promises';
import { basename, resolve } from 'node:path';
import type { KeySetting } from '@hoodcloud/domain/guards/key-settings';
import { plainName } from '../../discovery/commands/invocation.ts';
import { executableOf, threadedProcesses } from '../../host/process-table.ts';
import { commandDefinition, type StartDefinition } from '../../runtime/contract/start-definition.ts';
import { invocationOf } from '../cometbft/node-config.ts';
import { settingsOf } from './defined-settings.ts';
import type { KeyPlaces } from './stored-keys.ts';

const SIGNING_PROGRAM = /^(vc$|nimbus|teku|tech\.pegasys\.teku|polkadot|fdctl|(\w+[-_])?validator($|[-_.]))/;

/** A unit, container or process. */
export interface DefinedService {
  readonly name: string;
  readonly program: string;
  readonly dataDir: string;
  /** Whatever its command line says. */
  readonly isValidatorClient: boolean;
  readonly definition: () => Promise<StartDefinition | null>;
}

export interface ProcessStart {
  readonly args: readonly string[];
  /** The settings in its arguments and variables. */
  readonly shown: readonly KeySetting[];
  readonly userHome: string | undefined;
  /** Null for a program that cannot sign. */
  readonly definition: StartDefinition | null;
  readonly places: KeyPlaces;
}

/** What a running process shows about where it takes its keys from. */
export async function readStart(service: DefinedService, pid: number, isCometBft: boolean): Promise<ProcessStart> {
  const { program, dataDir, isValidatorClient } = service;
  const { args, environment } = await invocationOf(pid);
  const isCommand = (word: string, index: number): boolean =>
    !word.startsWith('-') && !(word.includes('/') && args[index - 1]?.startsWith('-'));
  const hasKeystores =
    !isCometBft && (isValidatorClient || args.filter(isCommand).some((word) => SIGNING_PROGRAM.test(basename(word))));
  const definition = isCometBft || hasKeystores ? await service.definition() : null;
  const userHome = environment.find((line) => line.startsWith('HOME='))?.slice('HOME='.length);
  const running = definition && { ...commandDefinition([...environment, ...args]), hostPath: definition.hostPath };
  const shown = running ? await settingsOf(running, program) : [];
  const cwd = await readlink(`/proc/${pid}/cwd`).catch(() => '/');
  const pathsOf = (wanted: KeySetting['kind']): string[] =>
    shown
      .filter(({ kind }) => kind === wanted)
      .map(({ value }) => resolve(cwd, value.replace(/:.*/, ''))) // Teku's passwords follow a colon
      .map((path) => definition?.hostPath(path) ?? `/proc/${pid}/root${path}`);
  const homes = hasKeystores ? [...new Set([dataDir, ...pathsOf('home')])] : [];
  const places = { dataDir, homes, keys: hasKeystores ? pathsOf('keys') : [] };
  return { args, shown, userHome, definition, places };
}

/** The programs of a service that may be its client. Versions are left out. */
export async function threadedPrograms(pid: number): Promise<string[]> {
  const paths = await Promise.all(threadedProcesses(pid).map((one) => executableOf(one).catch(() => null)));
  return paths.flatMap((path) => (path === null ? [] : plainName(path)));
}
