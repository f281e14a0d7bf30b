import type { DemoReport } from '../report/demo-report.ts';
import { DEMO_COMMAND, HOODCTL_COMMAND } from '../stage/programs.ts';
import type { SetStage } from '../stage/stage.ts';

/** Prints the results. */
export function tellReport({ narrator }: SetStage, report: DemoReport): void {
  const { chain, bad_release, seconds } = report;
  narrator.scene('Results, read from the processes and the chain');
  for (const { name, before, after } of report.nodes) {
    narrator.say(`${name}: ${before.version} ${short(before.sha256)} → ${after.version} ${short(after.sha256)}`);
  }
  const pause = (chain.longest_pause_ms / 1000).toFixed(1);
  narrator.say(
    `The chain grew from height ${chain.first_height} to ${chain.last_height}; its longest pause was ${pause} s.`,
  );
  for (const node of bad_release.nodes.filter(({ status }) => status !== 'pending')) {
    narrator.say(
      `The bad release on ${node.name}: ${node.status} (${node.phase}); now running ${short(node.running_sha256)}.`,
    );
  }
  narrator.say(`Setup took ${seconds.setup} s, rollout ${seconds.rollout} s, bad release ${seconds.bad_release} s.`);
}

/** Prints the URLs and the API key for exploring the running demo. */
export function tellAddresses({ narrator, controlPlane: { url, apiKey, temporalUi }, folder }: SetStage): void {
  narrator.scene('The demo keeps running until you press Ctrl-C');
  process.stdout.write(`  API          ${url}/api/v1   (OpenAPI: ${url}/openapi.json)
  API key      ${apiKey}
  Temporal UI  ${temporalUi}
  Logs, data   ${folder.path}

  Try it:  export HOODCLOUD_URL=${url} HOODCLOUD_API_KEY=${apiKey}
           ${HOODCTL_COMMAND} rollout list

  The next run reuses this data. To start over, run ${DEMO_COMMAND} --reset.
`);
}

const short = (sha256: string): string => sha256.slice(0, 12);
