import { plainPath } from '../../release/plain-path.ts';
import { isUploadUrl } from '../../release/stored-file.ts';
import { type RolloutRuleInput, requiredKind } from './rollout-rule-input.ts';

/** A mistake that every host would refuse. */
export interface HostRefusal {
  readonly field: string;
  readonly code: 'url_not_http' | 'config_path_repeated';
  readonly message: string;
}

/** Finds such mistakes before a node is counted as failed for them. */
export function certainRefusals(
  { artifacts, artifactKind }: Pick<RolloutRuleInput, 'artifacts' | 'artifactKind'>,
  configPaths: readonly string[],
): HostRefusal[] {
  const badUrls = artifacts.filter(
    ({ field, url }) =>
      requiredKind({ field }, artifactKind) === 'file' &&
      url !== '' &&
      !/^https?:\/\/\S/i.test(url) &&
      !isUploadUrl(url),
  );
  const paths = configPaths.map(plainPath);
  return [
    ...badUrls.map(({ field, url }): HostRefusal => {
      const message = `"${url}" cannot be downloaded: give a URL that starts with https://.`;
      return { field: field === null ? 'target_binary_url' : `${field}.url`, code: 'url_not_http', message };
    }),
    ...paths.flatMap((path, index): HostRefusal[] => {
      const message = `${path} is listed twice: one template produces the whole file.`;
      const field = `config_changes.${index}.path`;
      return paths.indexOf(path) === index ? [] : [{ field, code: 'config_path_repeated', message }];
    }),
  ];
}
