const file = { install_path: '/usr/local/bin/node', data_dir: '/var/lib/node' };

/**
 * agent.yaml has no JSON Schema, so both versions parse these samples and the results are compared. `minimal` pins
 * the defaults and what is required; `complete` uses every field of the release.
 */
export const AGENT_CONFIG_SAMPLES: Readonly<Record<string, object>> = {
  minimal: {
    control_plane: { address: 'gateway.example.org:9090' },
    state_dir: '/var/lib/hoodcloud',
    components: [
      { binary_name: 'a', ...file, runtime: { type: 'systemd', unit: 'node.service' } },
      { binary_name: 'b', ...file, runtime: { type: 'process', command: ['/usr/local/bin/node'] } },
      { binary_name: 'c', data_dir: '/var/lib/node', runtime: { type: 'docker', container: 'node' } },
    ],
  },
  'default TLS': {
    control_plane: { address: '[2001:db8::1]:443', tls: {} },
    state_dir: '/var/lib/hoodcloud',
    components: [{ binary_name: 'a', ...file, runtime: { type: 'systemd', unit: 'node.service', user: 1000 } }],
  },
  complete: {
    control_plane: {
      address: 'gateway.example.org:9090',
      tls: { ca_file: '/etc/ca.pem', cert_file: '/etc/cert.pem', key_file: '/etc/key.pem', server_name: 'gateway' },
    },
    state_dir: '/var/lib/hoodcloud',
    allow_http_hosts: ['releases.example.org'],
    components: [
      {
        binary_name: 'Node_1.x-y',
        ...file,
        releases_dir: '/var/lib/node/cosmovisor/upgrades',
        config_roots: ['/var/lib/node/config'],
        metrics_url: 'http://127.0.0.1:26660/metrics',
        signed_by: ['RWRhYowm5jyiiT+CpyuEPLfWtqkG1Kz2c1VGrCatDQqbm0PUghGa+iUc'],
        hook_programs: ['/usr/local/bin/migrate'],
        runtime: { type: 'systemd', unit: 'node@main.service', user: 'node' },
      },
      {
        binary_name: 'b',
        ...file,
        runtime: {
          type: 'process',
          command: ['/usr/local/bin/node', 'start'],
          cwd: '/var/lib/node',
          env: { HOME: '/var/lib/node', WORKERS: 4 },
          user: 'node',
          stop_signal: 'SIGINT',
          restart_delay_ms: 600_000,
          autostart: false,
        },
      },
      {
        binary_name: 'c',
        ...file,
        runtime: { type: 'process', command: ['/usr/local/bin/node'], stop_signal: 'SIGTERM', restart_delay_ms: 0 },
      },
      {
        binary_name: 'd',
        data_dir: '/var/lib/node',
        metrics_url: 'https://node.example.org/metrics',
        runtime: { type: 'docker', container: 'node', socket: '/run/podman.sock', docker_config: '/etc/docker.json' },
      },
    ],
  },
};
