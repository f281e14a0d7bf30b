import type Docker from 'dockerode';

/**
 * Pulls an image and returns its reference.
 * @throws Docker's error, including one in the middle of the stream
 */
export async function imageHere(engine: Docker, reference: string): Promise<string> {
  const stream = await engine.pull(reference);
  await new Promise<void>((resolve, reject) => {
    engine.modem.followProgress(stream, (error) => (error === null ? resolve() : reject(error)));
  });
  return reference;
}
