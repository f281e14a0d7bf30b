// Usage: node fetch-by-sdk.mjs DIRECTORY. The SDK downloads the CLI only as a step of starting it.
import { TestWorkflowEnvironment } from '@temporalio/testing';

const server = { executable: { type: 'cached-download', downloadDir: process.argv[2] } };
try {
  await (await TestWorkflowEnvironment.createLocal({ server })).teardown();
} catch (error) {
  console.error(error.message);
  process.exit(1);
}
