import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CreateBucketCommand, DeleteObjectCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { ChildServer, freePorts } from '@hoodcloud/controlplane/embedded/child-server';
import { condaProgram } from '../../../tools/bootstrap/conda-program.mjs';

const START_MS = 300_000;
const BUCKET = 'chains';
const CREDENTIALS = { accessKeyId: 'test-key', secretAccessKey: 'test-secret' };
const PARTS = ['master', 'volume', 'filer', 's3'] as const;

/** A real S3 server, SeaweedFS, on loopback with one bucket. It is installed from conda-forge on first use. */
export class TestS3 {
  readonly bucket = BUCKET;
  readonly credentials = CREDENTIALS;
  readonly endpoint: string;
  readonly #folder: string;
  readonly #server: ChildServer;
  readonly #client: S3Client;

  private constructor(folder: string, server: ChildServer, endpoint: string) {
    this.#folder = folder;
    this.#server = server;
    this.endpoint = endpoint;
    this.#client = new S3Client({
      endpoint,
      region: 'us-east-1',
      forcePathStyle: true,
      credentials: { ...CREDENTIALS },
    });
  }

  static async start(): Promise<TestS3> {
    const program = await condaProgram({ name: 'seaweedfs', oldest: '4.18', program: 'weed' });
    if (!program) throw new Error('SeaweedFS could not be installed from conda-forge: install micromamba or conda.');
    const folder = mkdtempSync(join(tmpdir(), 'hoodcloud-s3-'));
    const credentials = [{ accessKey: CREDENTIALS.accessKeyId, secretKey: CREDENTIALS.secretAccessKey }];
    const identities = [{ name: 'test', credentials, actions: ['Admin', 'Read', 'List', 'Write'] }];
    writeFileSync(join(folder, 's3.json'), JSON.stringify({ identities }));
    const ports = await freePorts(2 * PARTS.length);
    const server = new ChildServer({
      name: 'SeaweedFS',
      program,
      args: [
        'server',
        `-dir=${folder}`,
        '-ip=127.0.0.1',
        '-ip.bind=127.0.0.1',
        '-master.telemetry=false',
        '-master.volumeSizeLimitMB=16',
        '-volume.max=32',
        '-volume.minFreeSpace=0',
        '-s3',
        `-s3.config=${join(folder, 's3.json')}`,
        '-s3.port.iceberg=0',
        `-s3.localSocket=${join(folder, 's3.sock')}`,
        `-filer.localSocket=${join(folder, 'filer.sock')}`,
        ...PARTS.flatMap((part, at) => [`-${part}.port=${ports[2 * at]}`, `-${part}.port.grpc=${ports[2 * at + 1]}`]),
      ],
      cwd: folder,
      env: { PATH: process.env.PATH, HOME: folder, AWS_EC2_METADATA_DISABLED: 'true' },
      logFile: join(folder, 'weed.log'),
    });
    const s3 = new TestS3(folder, server, `http://127.0.0.1:${ports[2 * PARTS.indexOf('s3')]}`);
    try {
      await server.waitUntilReady(async () => {
        await s3.#client.send(new CreateBucketCommand({ Bucket: BUCKET }));
      }, START_MS);
      await server.waitUntilReady(() => s3.put('ready', 'a volume accepts writes'), START_MS);
      return s3;
    } catch (error) {
      await s3.dispose();
      throw error;
    }
  }

  /** The settings of a control plane that reads its chain files below the prefix. */
  settings(prefix: string): NodeJS.ProcessEnv {
    return {
      HOODCLOUD_CONFIG_S3_URL: `s3://${BUCKET}/${prefix}`,
      HOODCLOUD_CONFIG_S3_ENDPOINT: this.endpoint,
      AWS_ACCESS_KEY_ID: CREDENTIALS.accessKeyId,
      AWS_SECRET_ACCESS_KEY: CREDENTIALS.secretAccessKey,
      AWS_EC2_METADATA_DISABLED: 'true',
    };
  }

  async put(key: string, content: string | Uint8Array): Promise<void> {
    await this.#client.send(new PutObjectCommand({ Bucket: BUCKET, Key: key, Body: content }));
  }

  async delete(key: string): Promise<void> {
    await this.#client.send(new DeleteObjectCommand({ Bucket: BUCKET, Key: key }));
  }

  /** Freezes the server: it accepts connections and never answers. @returns a function that thaws it */
  freeze(): () => void {
    process.kill(this.#server.pid, 'SIGSTOP');
    return () => void process.kill(this.#server.pid, 'SIGCONT');
  }

  async dispose(): Promise<void> {
    this.#client.destroy();
    await this.#server.stop('SIGKILL');
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
