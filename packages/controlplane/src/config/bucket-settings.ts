import type { z } from 'zod';
import type { SETTINGS } from './config-schema.ts';

/** Where the chain files are in an S3 bucket. */
export interface BucketSettings {
  readonly bucket: string;
  /** Empty, or ends with a slash. */
  readonly prefix: string;
  /** Null: AWS. */
  readonly endpoint: string | null;
  readonly pathStyle: boolean;
  readonly region: string;
  /** Null: the SDK finds them, as in an IAM role. */
  readonly credentials: {
    readonly accessKeyId: string;
    readonly secretAccessKey: string;
    readonly sessionToken?: string;
  } | null;
}

/** The bucket that holds the chain files; null when they are in a directory. */
export function bucketSettings(it: z.infer<typeof SETTINGS>): { bucket: BucketSettings | null; problems: string[] } {
  const { HOODCLOUD_CONFIG_S3_URL: url, HOODCLOUD_CONFIG_S3_ENDPOINT: endpoint = null } = it;
  if (url === undefined) {
    const problem = 'HOODCLOUD_CONFIG_S3_ENDPOINT needs a bucket: also set HOODCLOUD_CONFIG_S3_URL';
    return { bucket: null, problems: endpoint === null ? [] : [problem] };
  }
  const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey, AWS_SESSION_TOKEN: token } = it;
  const [name = '', ...folders] = url.slice('s3://'.length).split('/').filter(Boolean);
  const bucket: BucketSettings = {
    bucket: name,
    prefix: folders.map((folder) => `${folder}/`).join(''),
    endpoint,
    pathStyle: it.HOODCLOUD_CONFIG_S3_PATH_STYLE ?? endpoint !== null,
    region: it.AWS_REGION,
    credentials:
      accessKeyId && secretAccessKey ? { accessKeyId, secretAccessKey, ...(token && { sessionToken: token }) } : null,
  };
  const problem = 'AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY belong together: set both, or neither';
  return { bucket, problems: (accessKeyId === undefined) === (secretAccessKey === undefined) ? [] : [problem] };
}
