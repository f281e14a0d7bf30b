import type { Disturbance } from '../run/scenario.ts';

const STATE = '/var/lib/hoodcloud';

/** The disk of the agent's state and downloads is full. The chain's data is on another, as is usual. */
export const disturbance: Disturbance = {
  moments: ['before', 'armed', 'swap', 'check'],
  hits: ['host'],
  circumstances: ['interrupted'],
  seconds: 60,
  equip: (host) => host.sh(`mkdir ${STATE}; mount -t tmpfs -o size=4g,mode=755 tmpfs ${STATE}`),
  async begin(_run, host) {
    await host.sh(`mount -o remount,size=$(($(df --output=used ${STATE} | tail -1) + 1024))k ${STATE}
      head -c 200M /dev/zero >${STATE}/ballast || true`);
    return () => host.sh(`rm ${STATE}/ballast; mount -o remount,size=4g ${STATE}`);
  },
};
