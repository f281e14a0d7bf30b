import { constants } from 'node:os';
import type Docker from 'dockerode';
import type { CommandEnd } from '../../../host/run-command.ts';
import { dryStartError, trialCall } from '../../artifacts/dry-start.ts';
import type { WantedArtifact } from '../../contract/runtime-adapter.ts';
import { commandOf, inlineScript, withoutLaunchers, wordsOf } from '../api/command-line.ts';
import type { ContainerFiles } from '../api/container-files.ts';
import type { ContainerView, DockerApi, ImageView } from '../api/docker-api.ts';
import { NOT_RUN, runContainer } from '../api/run-container.ts';
import { cloneOf } from '../clone/container-clone.ts';
import { removeContainer, TRIAL_LABEL } from '../service/instances.ts';
import { looksLikeWrapper } from './image-change.ts';

/** Docker's init exits with 1 when the kernel refuses the binary: its loader is missing, or it is for another CPU. */
const EXEC_FAILED = /\bexec .*(no such file or directory|exec format error|permission denied)\s*$/m;
/** Containers are often given their keys in the environment. */
const SECRET_VARIABLE = /^[^=]*(KEY|SECRET|PASS|MNEMONIC|SEED_?PHRASE|TOKEN|JWT)/i;

/** An image and the program in it that a trial run starts. */
export interface TrialSubject {
  readonly image: ImageView;
  readonly program: readonly string[];
}

/**
 * The node's executable in an image, without its arguments. This is the image's own entrypoint, since the operator's
 * may need the mounts, plus the first word of the command if that is an executable too (`docker-entrypoint.sh
 * bitcoind`).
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
 * Briefly runs a new image as `{name}.trial` before the node is stopped. It has the node's user and environment, but no
 * secret variables, network or mounts, so it cannot reach data or keys.
 */
export class ImageTrial {
  readonly #engine: DockerApi;
  readonly #name: string;
  readonly #service: string;

  constructor(engine: DockerApi, service: string) {
    this.#engine = engine;
    this.#service = service;
    this.#name = `${service}.trial`;
  }

  /**
   * An image may need its mounts even to print its version, so a failure counts only when the node's current image does
   * not fail in the same way.
   * @returns what it printed; null unless it exited with 0
   * @throws RuntimeError `not_executable` | `dry_start_failed`
   */
  async require(
    trial: {
      readonly node: ContainerView;
      readonly present: TrialSubject;
      readonly next: TrialSubject;
      readonly artifact: WantedArtifact;
    },
    signal: AbortSignal,
  ): Promise<string | null> {
    const { node, present, next, artifact } = trial;
    const wanted = artifact.dryStart ?? null;
    const call = trialCall({ ...artifact, wanted });
    const { create } = cloneOf({ container: node, oldImage: present.image, image: next.image.Id });
    const answer = await this.#run(create, next, call, signal);
    const error = dryStartError(answer, wanted);
    if (error === null) return answer.code === 0 ? answer.output : null;
    if (answer.killedBy === null || answer.timedOut) {
      const control = await this.#run(create, present, call, signal);
      if (control.code === answer.code && dryStartError(control, wanted)?.code === error.code) return null;
    }
    throw error;
  }

  /** Also removes one that a killed agent left. */
  async remove(): Promise<void> {
    const left = await this.#engine.container(this.#name);
    if (left?.Config.Labels?.[TRIAL_LABEL] !== this.#service) return;
    await removeContainer(this.#engine, left, { volumes: true, force: true });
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
      ...{ name: this.#name, Image: image.Id, Entrypoint: [...program], Cmd: [...args], User },
      Env: (Env ?? []).filter((variable) => !SECRET_VARIABLE.test(variable)),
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
      const { id } = await this.#engine.call(`create the container ${this.#name}`, null, (docker) =>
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

/** Docker reports a fatal signal as an exit code. */
function asOfProcess(end: CommandEnd): CommandEnd {
  if (end.code === null || end.code === 0) return end;
  if (EXEC_FAILED.test(end.output)) return { ...end, code: NOT_RUN };
  const signal = Object.entries(constants.signals).find(([, number]) => 128 + number === end.code);
  return signal === undefined ? end : { ...end, code: null, killedBy: signal[0] as NodeJS.Signals };
}
