/** A fault of today's product that is known and not fixed yet. It does not fail a campaign, but its absence does. */
export interface ExpectedFailure {
  readonly why: string;
  readonly fault: string;
  /** The scenarios in which it is expected, by their names. */
  readonly where: RegExp;
  /** A scenario that shows it every time. Each campaign begins with these. */
  readonly shownBy: string;
}

export const EXPECTED_FAILURES: readonly ExpectedFailure[] = [
  {
    why: 'No incident exists for a halted chain.',
    fault: 'no-page',
    where: /coordinated-restart|chain-halt/,
    shownBy: 'compose,coordinated-restart,good,agent-killed@swap:first',
  },
  {
    why: 'A node that crashes after its health check opens only warnings, which no channel gets by default.',
    fault: 'no-page',
    where: /crashes-later/,
    shownBy: 'systemd,config-change,crashes-later,cancel@check:first',
  },
  {
    why: 'The check of a sentry does not look at the validator behind it.',
    fault: 'cut-off',
    where: /refuses-peers/,
    shownBy: 'systemd,rollback,refuses-peers,cancel@check:first,full-disk@before:validator',
  },
  {
    why: 'A node that was left stopped counts as succeeded, and is not checked when it runs again.',
    fault: 'passed-a-bad-release',
    where: /refuses-peers,.*(prepared|scripted)-failover/,
    shownBy: 'compose,replaced-fork-release,refuses-peers,prepared-failover@before:sentry-1,pause@swap:first',
  },
  {
    why: 'A standby that got the validator key in mid-upgrade is not expected to sign with it.',
    fault: 'called-healthy',
    where: /loses-key,.*failover/,
    shownBy: 'compose,coordinated-restart,loses-key,failover-in-blackout@swap:first,server-down@swap:first',
  },
  {
    why: 'A standby that got the validator key in mid-upgrade is not expected to sign with it.',
    fault: 'passed-a-bad-release',
    where: /loses-key,.*failover/,
    shownBy: 'compose,coordinated-restart,loses-key,failover-in-blackout@swap:first,server-down@swap:first',
  },
  {
    why: 'A node that falls ever further behind passes its check, and the rollout waits for it without a page.',
    fault: 'passed-a-bad-release',
    where: /,lags/,
    shownBy: 'compose,coordinated-restart,lags,node-added@swap:first,stopped-by-hand@start:first',
  },
  {
    why: 'Nodes that all fall behind their chain are compared only with each other.',
    fault: 'called-healthy',
    where: /,lags/,
    shownBy: 'compose,replaced-fork-release,lags,full-disk@check:first,server-restored@swap:standby',
  },
];
