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
