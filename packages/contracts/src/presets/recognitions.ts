import { CLIENTS } from './client-list.ts';
import type { Recognition } from './clients/preset.ts';

/** The first that matches a program wins, so the one that accepts any name is last. */
export const RECOGNITIONS: readonly Recognition[] = CLIENTS.flatMap(({ recognitions }) => recognitions).sort(
  (a, b) => Number(a.programs.length === 0) - Number(b.programs.length === 0),
);

/** Programs that often run beside a node and look like one. Discovery does not ask about them. */
export const NOT_NODES: readonly RegExp[] = [
  /exporter|relayer|feeder|monitor|watcher|proxy|hoodcloud|-cli$|^(cosmovisor|hermes|rly|horcrux|tmkms|tenderduty)$/,
  /^(mev-boost|commit-boost|web3signer|slinky|electrs|prometheus|alertmanager|grafana.*|loki|promtail|alloy)$/,
  /^(nginx|caddy|traefik|apache2|httpd|sshd|postgres|mysqld|mariadbd|redis-server|influxd|etcd|consul|vault|nomad)$/,
  /^(docker|docker-compose|dockerd|containerd|podman|conmon|registry|docker-registry|kubelet|k3s|tailscaled|temporal|nats-server|tor)$/,
];
