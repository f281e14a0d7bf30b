import type { Host } from '../host-lab/lab-host.ts';

export const DEBIAN_MONEROD = '/usr/bin/monerod';

const RPC = 'http://127.0.0.1:18081';
/** Any valid address can take the rewards of a private chain. This is the project's published donation address. */
const ADDRESS = '44AFFq5kSiGBoZ4NMDwYtN18obc8AemS33DBLWs3H7otXft3XjrpDtQGv7SqSsaBYBb98uNbr2VBBEt7f2wfn3RVGQBEP3A';

/** A private chain that contacts no peer, name server or router. */
const CONFIG = `data-dir=/var/lib/monero
regtest=1
keep-fakechain=1
fixed-difficulty=1
offline=1
no-igd=1
check-updates=disabled
disable-dns-checkpoints=1
rpc-ssl=disabled
`;

const UNIT_FILE = `[Service]
User=nobody
StateDirectory=monero
ExecStart=/usr/local/bin/monerod --config-file /etc/monero/monerod.conf --non-interactive
Restart=always

[Install]
WantedBy=multi-user.target
`;

/** Starts Debian's monerod with a config file, as the project's own unit does, and a miner in place of the network. */
export async function runMonerod(host: Host): Promise<void> {
  await host.writeFile('/etc/monero/monerod.conf', CONFIG);
  await host.writeFile('/etc/systemd/system/monerod.service', UNIT_FILE);
  await host.sh(`cp ${DEBIAN_MONEROD} /usr/local/bin; systemctl daemon-reload; systemctl enable -q --now monerod`);
  const request = { method: 'generateblocks', params: { amount_of_blocks: 1, wallet_address: ADDRESS } };
  const mine = `curl -so /dev/null ${RPC}/json_rpc -d '${JSON.stringify(request)}'`;
  await host.must('systemd-run', '--unit', 'miner', 'sh', '-c', `while sleep 3; do ${mine}; done`);
}

/** The number of blocks, by another request than the preset's. */
export async function moneroHeight(host: Host): Promise<number> {
  return JSON.parse(await host.must('curl', '-sf', `${RPC}/get_height`)).height;
}
