import { stripVTControlCharacters } from 'node:util';
import { create } from '@bufbuild/protobuf';
import { type LogQuery, type LogReport, LogReportSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { maskLiterals } from '@hoodcloud/domain/config/secret-masks';
import { MAX_LOG_LINE_LENGTH, MAX_LOG_LINES } from '@hoodcloud/domain/node/log-limits';
import { maskUrlSecrets } from '@hoodcloud/domain/release/masked-urls';
import { describeError } from '../errors/agent-error.ts';
import type { ReportedComponent } from './component-report.ts';

/** More is read than sent, because a private key is recognised by its first line. */
const LINES_READ = MAX_LOG_LINES + 60;
/** What a log has and a config file has not: credentials in headers, bare JWTs, and seed words without quotes. */
const LOGGED_SECRETS = [
  /(\bbearer |authorization\W{1,4}basic )[\w.~+/=-]+/gi,
  /()\beyJ[\w-]+\.[\w-]+\.[\w-]*/g,
  /((?:mnemonic|(?:seed|recovery)[ _]phrase) ?[:=] ?)[a-z]+(?: [a-z]+)*/gi,
];

/** Answers queries for the end of a component's log. Those that overlap share one read. The answer never rejects. */
export function logReporter(
  components: readonly Pick<ReportedComponent, 'binaryName' | 'runtime'>[],
): (query: LogQuery) => Promise<LogReport> {
  const reads = new Map<string, Promise<string[]>>();
  return async ({ queryId, binaryName, lines: wanted }) => {
    const runtime = components.find((one) => one.binaryName === binaryName)?.runtime;
    if (!runtime) return create(LogReportSchema, { queryId, error: `agent.yaml has no component ${binaryName}` });
    try {
      const read = reads.get(binaryName) ?? runtime.logTail(LINES_READ).then(shareableLines);
      reads.set(binaryName, read);
      const lines = (await read).slice(-Math.min(Math.max(1, wanted), MAX_LOG_LINES));
      return create(LogReportSchema, { queryId, lines });
    } catch (error) {
      return create(LogReportSchema, { queryId, error: describeError(error).message });
    } finally {
      reads.delete(binaryName);
    }
  };
}

/** Log lines as they may leave the host. Colours go first, because loggers put them between a key and its value. */
export function shareableLines(lines: readonly string[]): string[] {
  if (lines.length === 0) return [];
  const plain = lines.map((line) => shortened(stripVTControlCharacters(line).trimEnd())).join('\n');
  const masked = LOGGED_SECRETS.reduce((text, secret) => text.replace(secret, '$1<secret>'), plain);
  return maskLiterals(maskUrlSecrets(masked), null).text.split('\n');
}

/** Half of a secret would not be recognised, so the cut leaves no part of a word and no open quote. */
function shortened(line: string): string {
  if (line.length <= MAX_LOG_LINE_LENGTH) return line;
  const start = line.slice(0, MAX_LOG_LINE_LENGTH - 2);
  const words = start.slice(0, Math.max(start.lastIndexOf(' '), start.lastIndexOf(',')) + 1);
  const isOpen = words.replaceAll(/\\./g, '').split('"').length % 2 === 0;
  return `${words}…${isOpen ? '"' : ''}`;
}
