import { constants } from 'node:os';
import type Docker from 'dockerode';
import type { CommandEnd } from '../../../host/run-command.ts';
import { DEFAULT_DRY_START, dryStartError } from '../../dry-start.ts';
import type { WantedArtifact } from '../../runtime-adapter.ts';
import { commandOf, inlineScript, withoutLaunchers, wordsOf } from '../command-line.ts';
import { cloneOf } from '../container-clone.ts';
import type { ContainerFiles } from '../container-files.ts';
import { removeContainer } from '../container-removal.ts';
import type { ContainerView, Engine, ImageView } from '../engine.ts';
import { TRIAL_LABEL } from '../instances.ts';
import { NOT_RUN, runContainer } from '../run-container.ts';
import { looksLikeWrapper } from './image-change.ts';

/** The engine's init exits with 1 when the kernel refuses the program: its loader is missing, or it is for another CPU. */
const EXEC_FAILED = /\bexec .*(no such file or directory|exec format error|permission denied)\s*$/m;

/** An image and the program in it that a trial run starts. */
export interface TrialSubject {
  readonly image: ImageView;
  readonly program: readonly string[];
}

/**
 * The node's program in an image, without the node's arguments: the image's own entrypoint, since the operator's may need
 * the mounts, and the first word of the command when that is a program too (`docker-entrypoint.sh bitcoind`).
 * @param command what the node's container runs, or would run, with this image
 */
export async function trialSubject(
  image: ImageView,
  command: readonly string[],
  files: ContainerFiles,
): Promise<TrialSubject> {
  const entrypoint = wordsOf(image.Config?.Entrypoint);
  if (entrypoint.length === 0 || inlineScript(entrypoint) !== null) {
    const own = commandOf(image.Config ?? {});
    return { image, program: withoutLaunchers(own.length > 0 ? own : command).slice(0, 1) };
  }
  const usesEntrypoint = entrypoint.every((word, index) => command[index] === word);
  const next = usesEntrypoint ? command[entrypoint.length] : wordsOf(image.Config?.Cmd)[0];
  const isLauncher = withoutLaunchers([...entrypoint, 'noded']).length === 1;
  const isWrapper = isLauncher || entrypoint.some(looksLikeWrapper);
  const isProgram =
    isWrapper && next !== undefined && /^[\w./][\w./-]*$/.test(next) && (await files.find(next)) !== null;
  return { image, program: isProgram ? [...entrypoint, next] : entrypoint };
}

/**
 * Runs a new image for a moment before the node is stopped, as `{name}.trial`: with the node's user and environment, but
 * without a network and without any mount, so that it finds neither data nor keys.
 */
export class ImageTrial {
  readonly #engine: Engine;
  readonly #service: string;

  constructor(engine: Engine, service: string) {
    this.#engine = engine;
    this.#service = service;
  }

  /**
   * An image may need its mounts even to print its version. So a failure counts only when the node's present image does not
   * fail in the same way.
   * @throws RuntimeError `not_executable` | `dry_start_failed`
   */
  async require(
    trial: {
      readonly node: ContainerView;
      readonly present: TrialSubject;
      readonly next: TrialSubject;
      readonly wanted: WantedArtifact['dryStart'];
    },
    signal: AbortSignal,
  ): Promise<void> {
    const { node, present, next, wanted = null } = trial;
    const { create } = cloneOf({ container: node, oldImage: present.image, image: next.image.Id });
    const answer = await this.#run(create, next, wanted ?? DEFAULT_DRY_START, signal);
    const error = dryStartError(answer, wanted);
    if (error === null) return;
    if (answer.killedBy === null || answer.timedOut) {
      const control = await this.#run(create, present, wanted ?? DEFAULT_DRY_START, signal);
      if (control.code === answer.code && dryStartError(control, wanted)?.code === error.code) return;
    }
    throw error;
  }

  /** Also removes one that a killed agent left. */
  async remove(): Promise<void> {
    const left = await this.#engine.container(this.#name);
    if (left?.Config.Labels?.[TRIAL_LABEL] !== this.#service) return;
    await removeContainer(this.#engine, left, { volumes: true, force: true });
  }

  get #name(): string {
    return `${this.#service}.trial`;
  }

  async #run(
    { User, Env, HostConfig }: Docker.ContainerCreateOptions,
    { image, program }: TrialSubject,
    { args, timeoutMs }: NonNullable<WantedArtifact['dryStart']>,
    signal: AbortSignal,
  ): Promise<CommandEnd> {
    // these decide whether a program can be executed at all
    const { CapAdd, CapDrop, SecurityOpt, Runtime, UsernsMode } = HostConfig ?? {};
    const create = {
      ...{ name: this.#name, Image: image.Id, Entrypoint: [...program], Cmd: [...args], User, Env },
      Labels: { [TRIAL_LABEL]: this.#service },
      Healthcheck: { Test: ['NONE'] },
      HostConfig: {
        ...{ CapAdd, CapDrop, SecurityOpt, Runtime, UsernsMode },
        NetworkMode: 'none',
        LogConfig: { Type: 'json-file', Config: {} },
      },
    };
    await this.remove();
    try {
      const { id } = await this.#engine.call(`make the container ${this.#name}`, null, (docker) =>
        docker.createContainer(create),
      );
      const end = await runContainer(this.#engine, { id, what: 'the trial run', timeoutMs }, signal);
      signal.throwIfAborted();
      return asOfProcess(end);
    } finally {
      await this.remove();
    }
  }
}

/** The engine reports a fatal signal as an exit code. */
function asOfProcess(end: CommandEnd): CommandEnd {
  if (end.code === null || end.code === 0) return end;
  if (EXEC_FAILED.test(end.output)) return { ...end, code: NOT_RUN };
  const signal = Object.entries(constants.signals).find(([, number]) => 128 + number === end.code);
  return signal === undefined ? end : { ...end, code: null, killedBy: signal[0] as NodeJS.Signals };
}
