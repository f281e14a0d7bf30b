// The SDK is CommonJS. Imported dynamically from the bundle it would have only a default export, so it is named here.
/** @public */
export { GetObjectCommand, ListObjectsV2Command, NoSuchKey, S3Client, S3ServiceException } from '@aws-sdk/client-s3';
