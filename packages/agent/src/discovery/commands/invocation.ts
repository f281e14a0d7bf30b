import { basename, resolve } from 'node:path';
import type { Command, ProcessFacts } from '../facts/host-facts.ts';

/** A program with its own arguments, without the interpreter that runs it. */
export interface Invocation extends Omit<Command, 'argv'> {
  /** As it was written, so possibly a bare name. For Java, the first entry of the class path. */
  readonly program: string;
  readonly args: readonly string[];
  readonly kind: 'binary' | 'script' | 'java';
  readonly mainClass?: string;
  /** Null if it is only configured. */
  readonly process: ProcessFacts | null;
  /** A launcher such as `sudo` runs it, so its user is unknown until it runs. */
  readonly changesUser?: boolean;
}

const SHELL = /^(sh|bash|dash|ash|zsh|busybox)$/;
const INTERPRETER = /^(node|nodejs|bun|dotnet|python[\d.]*|perl|ruby)$/;
const JAVA_OPTION_WITH_VALUE = /^(-cp|-classpath|--class-path|-p|--module-path|--add-(opens|exports|modules))$/;

export function isShell(program: string): boolean {
  return SHELL.test(basename(program));
}

/** The index of the script in `sh -c SCRIPT`, also behind a launcher or after other options; -1 if there is none. */
export function inlineScriptIndex(argv: readonly string[]): number {
  const shell = argv.findIndex(isShell);
  const operand = argv.findIndex((word, index) => index > shell && !/^(-|pipefail$)/.test(word));
  return shell !== -1 && argv.slice(shell, operand).some((word) => /^-[a-z]*c[a-z]*$/.test(word)) ? operand : -1;
}

export function invocationOf({ argv, env, cwd }: Command, process: ProcessFacts | null = null): Invocation {
  const [program = '', ...args] = argv;
  const common = { env, cwd, process };
  const runner = basename(process?.exe ?? program);
  if (runner === 'java') {
    const at = args.findIndex(
      (word, index) => !/^[-@]/.test(word) && !JAVA_OPTION_WITH_VALUE.test(args[index - 1] ?? ''),
    );
    const pathAt = args.slice(0, at).findIndex((word) => /^(-cp|-classpath|--class-path|-jar)$/.test(word));
    const [jar] = (pathAt === -1 ? env.CLASSPATH : args[pathAt + 1])?.split(':') ?? [];
    if (at !== -1 && jar !== undefined) {
      return {
        ...common,
        kind: 'java',
        program: resolve(cwd, jar),
        mainClass: args[at] ?? '',
        args: args.slice(at + 1),
      };
    }
  }
  const scriptAt = INTERPRETER.test(runner) ? args.findIndex((word) => !word.startsWith('-')) : -1;
  if (scriptAt === -1) return { ...common, kind: 'binary', program, args };
  return { ...common, kind: 'script', program: resolve(cwd, args[scriptAt] ?? ''), args: args.slice(scriptAt + 1) };
}

/** A file name without its version, platform and script extension: `geth-v1.16.9-linux-amd64` is `geth`. */
export function plainName(path: string): string {
  return basename(path).replace(/(?<=.)([-_.](v?\d+(\.\d|$)|v\d|linux|amd64|arm64|x86_64).*|\.(m?js|dll|jar))$/, '');
}

/** The names that the program goes by: the one it was started with, and that of the file that runs. */
export function namesOf({ program, process, kind }: Invocation): string[] {
  return [program, ...(kind === 'binary' && process !== null ? [process.exe] : [])].map(plainName);
}
