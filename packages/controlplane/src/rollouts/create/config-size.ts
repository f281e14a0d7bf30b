import type { FieldError } from '@hoodcloud/contracts/http/problem';
import { MAX_CONFIG_BYTES, MAX_CONFIG_FILES } from '@hoodcloud/contracts/wire/message-limits';
import type { RenderConfigs, RenderedConfig } from '../snapshot/chain-facts.ts';

/** Records the configs rendered for each node and tracks the largest set, which must fit in one command. */
export class LargestConfigs {
  #configs: readonly RenderedConfig[] = [];
  #all: ReadonlyMap<string, readonly RenderedConfig[]> = new Map();

  /** The most recently rendered configs, by node id. */
  get all(): ReadonlyMap<string, readonly RenderedConfig[]> {
    return this.#all;
  }

  /** Wraps `render` to record its output. */
  watching<Asked extends unknown[]>(render: (...asked: Asked) => ReturnType<RenderConfigs>): typeof render {
    return async (...asked) => {
      const rendered = await render(...asked);
      this.#all = rendered;
      for (const configs of rendered.values()) {
        if (totalBytes(configs) > totalBytes(this.#configs)) this.#configs = configs;
      }
      return rendered;
    };
  }

  /** Reports configs that exceed the limits of a command, naming the field, before any node is touched. */
  problems(changeCount: number): FieldError[] {
    if (changeCount > MAX_CONFIG_FILES) {
      const message = `The upgrade changes ${changeCount} config files; the limit is ${MAX_CONFIG_FILES}.`;
      return [{ field: 'config_changes', code: 'too_many', message }];
    }
    const total = totalBytes(this.#configs);
    if (total <= MAX_CONFIG_BYTES) return [];
    const tooLarge = this.#configs.flatMap(({ path, content }, index): FieldError[] => {
      if (content.length <= MAX_CONFIG_BYTES) return [];
      const message = `${path} is ${megabytes(content.length)} MB when rendered; the limit is ${megabytes(MAX_CONFIG_BYTES)} MB. Make it smaller.`;
      return [{ field: `config_changes.${index}`, code: 'too_large', message }];
    });
    if (tooLarge.length > 0) return tooLarge;
    const message = `The rendered config files total ${megabytes(total)} MB; the limit is ${megabytes(MAX_CONFIG_BYTES)} MB. Split the changes over several upgrades.`;
    return [{ field: 'config_changes', code: 'too_large', message }];
  }
}

function totalBytes(configs: readonly RenderedConfig[]): number {
  return configs.reduce((sum, { content }) => sum + content.length, 0);
}

function megabytes(bytes: number): string {
  return (bytes / 1024 / 1024).toFixed(1);
}
