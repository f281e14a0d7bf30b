import { expect, it } from 'vitest';
import type { PastAttempt } from './history-report.ts';
import { historyText } from './history-text.ts';

it("shows a node's message on one line, without colours and with its other control characters escaped", () => {
  const reason = '\u001b[31mERR\u001b[0m \u001b[2J\r\n✓ completed';
  const text = historyText([{ reason, failed_action: null, outcome: 'rolled_back' } as PastAttempt]);
  expect(text.split('\n')).toContain('  reason   ERR \\u001b[2J\\r\\n✓ completed');
});
