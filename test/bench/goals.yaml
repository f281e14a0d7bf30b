# docs/performance.md is generated from this file and test/bench/results, in this order.

# The page begins with these. In `result` and `compared`, {name} stands for a figure of one of the benchmark's goals.
key_figures:
  - what: Upgrades of a Cosmos validator that miss no block
    bench: missed-blocks
    result: "{upgrades_without_missed_block}"
    compared: "{upgrades_without_missed_block_by_script} with a script that restarts at a random moment"
  - what: How long an upgrade takes a node down under systemd
    bench: downtime
    result: "{systemd_downtime_product}"
    compared: "{systemd_downtime_ratio_to_bare_steps_without_reload} as long as a script that stops, renames and starts"
  - what: How long it takes a container down, compared with `docker compose up -d`
    bench: swap
    result: "{docker_host_network_swap_ratio_to_compose} as long with host networking"
    compared: "{docker_published_port_swap_ratio_to_compose} as long with a published port"
  - what: At a fork, from the halt until a validator and its sentries run the new release
    bench: fork
    result: "{sentry_fork_halt_to_start}"
    compared: "{sentry_fork_ratio_to_script} as long as a script that waits on each host"
  - what: Downtime that a checkpoint of 10 GiB of chain data adds
    bench: checkpoint
    result: "{checkpoint_downtime}"
    compared: "A full copy takes {full_copy_ratio_to_checkpoint} as long"
  - what: Rolling a node back without a network, not counting its own start
    bench: rollback
    result: "{systemd_rollback_beyond_own_start} under systemd, {docker_rollback_beyond_own_start} in Docker"
  - what: Upgrading ten hosts one at a time, not counting their health checks
    bench: ansible
    result: "{ten_hosts_outside_check}"
    compared: "{ten_hosts_outside_check_ratio} as long as tuned Ansible"
  - what: What an idle agent takes from its host
    bench: agent-footprint
    result: "{agent_rss} of memory and {agent_idle_cpu}"
  - what: What a gateway needs for 10,000 agents
    bench: gateway
    result: "{gateway_rss} of memory and {gateway_cpu}"
  - what: How many nodes the control plane can upgrade
    bench: workflows
    result: "{nodes_per_second_1000}"
# Extrapolated to 100,000 nodes. `nodes` is how many nodes the figure is the cost of; without it, the figure is a rate.
fleet:
  - { what: Memory of all gateways together, bench: gateway, figure: gateway_rss, nodes: 10000 }
  - { what: "CPU of all gateways, with a heartbeat every 30 s", bench: gateway, figure: gateway_cpu, nodes: 10000 }
  - what: CPU to evaluate and store a heartbeat of every validator every 10 s, Postgres included
    bench: signing-fleet
    figure: cpu_with_signing
    nodes: 10000
  - {
      what: One rollout to every node with the control plane on two cores,
      bench: workflows,
      figure: nodes_per_second_10000,
    }
  - { what: CPU time of the control plane for that rollout, bench: workflows, figure: cpu_ms_per_node_10000, nodes: 1 }
  - { what: CPU time of Postgres and Temporal for it, bench: workflows, figure: stores_cpu_ms_per_node_10000, nodes: 1 }
  - { what: Growth of the database by it, bench: workflows, figure: bytes_per_node_10000, nodes: 1 }
# Performance goals.
#   what     what is measured
#   bench    the benchmark that measures it
#   goal     the target, if there is one; the benchmark itself enforces the number
#   figures  name in the benchmark's results → its label in the table
#   missed   why the goal is missed and what a fix would take; required while a figure misses it, and not published
goals:
  - what: Upgrades of a Cosmos SDK validator with 5 s blocks
    bench: missed-blocks
    goal: at least 19 of 20 miss no block
    figures:
      upgrades_without_missed_block: no block missed
      upgrades_without_missed_block_by_script: the same for a script that restarts at a random moment
      upgrades_without_second_round: the chain did not wait for a proposal
      upgrades_without_second_round_by_script: the same for the script
  - what: Downtime of a CometBFT node during an upgrade
    bench: downtime
    goal: ≤ 1.0 × the fastest script for systemd, otherwise ≤ 1.10
    figures:
      systemd_downtime_product: systemd
      systemd_downtime_ratio_to_bare_steps_without_reload: systemd, relative to a stop, rename and start script
      docker_host_network_downtime_product: Docker with host networking
      docker_host_network_downtime_ratio_to_made_beforehand_by_api: Docker, relative to stopping one container and starting a pre-created one
      process_downtime_product: supervised process
      process_downtime_ratio_to_bare_steps: supervised process, relative to a script with the same steps
    missed: |
      Only Docker misses it. The `swap` goal below has the causes.
  - what: Downtime of a systemd service that starts instantly
    bench: swap
    goal: ≤ 1.2
    figures:
      systemd_quick_daemon_downtime_ratio_to_shell: relative to a stop, rename and start script
  - what: Fork on a Cosmos SDK validator, its two sentries and an RPC node, from the halt until all new processes run
    bench: fork
    goal: ≤ 1.0 × a script
    figures:
      sentry_fork_halt_to_start: time
      sentry_fork_ratio_to_script: relative to a script that waits on each host
  - what: Downtime for a release directory of 500 files and 300 MB, relative to one binary
    bench: directory
    goal: ≤ 1.2
    figures:
      directory_downtime_ratio: only the release's files
      crowded_directory_downtime_ratio: with a file of the operator among them
  - what: Downtime of a CometBFT node in a pod
    bench: pod-downtime
    goal: ≤ 1.1
    figures:
      pod_downtime_product: time
      pod_downtime_ratio_to_kubectl_delete: relative to `kubectl delete pod`, with the image already pulled
  - what: Downtime that a checkpoint adds on ext4, for 20,000 table files and 10 GiB
    bench: checkpoint
    goal: ≤ 1 s, and ≤ 0.5 × `cp -al`
    figures:
      checkpoint_downtime: time
      checkpoint_ratio_to_cp_al: relative to `cp -al`
      checkpoint_ratio_to_small_tables: relative to the same files with 80 MB
      full_copy_ratio_to_checkpoint: how much longer `cp -a` takes, a full copy like Cosmovisor's
      checkpoint_restore: time to check and restore it
  - what: Container downtime relative to `docker compose up -d`
    bench: swap
    goal: ≤ 1.0 with host networking, ≤ 0.45 with a published port
    figures:
      docker_host_network_swap_ratio_to_compose: host networking
      docker_published_port_swap_ratio_to_compose: published port
    missed: |
      Between stop and start the agent removes the old container, creates the new one, sets its restart policy, inspects a
      dozen times and writes five records. Compose creates its container before the stop, which would leave two that can run.
      Docker's own stop and start of a container with a published port take nearly half of Compose's time.
  - what: Upgrade time per node, excluding downtime
    bench: tool-time
    goal: ≤ 1.5 s, and ≤ 1.0 × release 0.1.0
    figures:
      tool_time_per_node_systemd: systemd
      tool_time_per_node_systemd_ratio_to_0_1_0: systemd, relative to release 0.1.0
      tool_time_per_node_docker: Docker
      tool_time_per_node_docker_ratio_to_0_1_0: Docker, relative to release 0.1.0
    missed: |
      The agent does more than 0.1.0 did. It reserves disk space for a rollback, and isolates the trial run of a binary.
      Each measurement starts a new process, which loads a larger program and probes the isolation with a second sandbox.
      For a container it saves the image and the writable layer, and creates and removes a placeholder twice: to rehearse
      the swap, and to keep the volumes in use. Fix for part of it: let one placeholder do both.
  - what: Ten hosts, one at a time, with a release of 100 MB
    bench: ansible
    goal: ≤ 0.35 outside the health check
    figures:
      ten_hosts_outside_check: time outside the health check
      ten_hosts_outside_check_ratio: relative to Ansible with pipelining
      ten_hosts_ratio_to_ansible: the whole time relative to Ansible, with the same health check
    missed: |
      Profile of 5.6 s per host: health check 3.0 s on both sides (the node's start and two blocks), backup 0.6 s, second
      verification 0.5 s, stop and start 0.8 s, control plane 0.7 s. The download is done ahead. Ten validators nearly
      saturate two cores. Fix for a fifth of it: back up and verify ahead, as for a fork.
  - what: Offline rollback from the local backup, excluding the node's startup
    bench: rollback
    goal: < 5 s, and ≤ 1.0 × release 0.1.0
    figures:
      systemd_rollback_beyond_own_start: systemd
      systemd_rollback_beyond_own_start_ratio_to_0_1_0: systemd, relative to release 0.1.0
      docker_rollback_beyond_own_start: Docker
      docker_rollback_beyond_own_start_ratio_to_0_1_0: Docker, relative to release 0.1.0
    missed: |
      A rollback is an ordinary attempt, so it has the causes of the time per node. Its command also loads a larger program.
  - what: Node upgrade throughput, 1,000 simulated agents
    bench: workflows
    goal: ≥ 0.85 × bare
    figures:
      nodes_per_second_1000: rate
      node_workflows_ratio_to_bare_1000: relative to a Temporal workflow of eight empty steps, Temporal on Postgres
    missed: |
      In percent of one core: Temporal and its databases 82, worker 55, our database 23, reconciler 11, gateway 10. At the
      pace that Temporal sets, only three or four nodes share a transaction. Gathering longer would halve the statements,
      but a node holds one of the worker's 100 workflow tasks meanwhile, which would limit faster machines. Our database,
      reconciler and gateway alone are a quarter of the CPU, so the goal is out of reach while all share two cores.
  - what: "Staged `all_at_once`, from its start time until 10,000 simulated agents have their command"
    bench: deadline
    goal: ≤ 1.4 × one insert
    figures:
      staged_all_commanded_10000: time
      staged_ratio_to_one_insert_10000: relative to one insert of the commands
    missed: |
      The release is one transaction, and delivery begins after it. Of its CPU time, Postgres has 70%: the insert of the
      commands, which the baseline has too, 30%, the rollout's rows 26%, 20,000 events 21%, the nodes 8% and reads 14%.
      Committing in four parts takes 166 statements instead of 46 and about a fifth more CPU time. Whether overlapping the
      delivery repays that is not measured. Sending the events as `json` or as arrays gains nothing.
  - what: "Unstaged `all_at_once` until 10,000 simulated agents have their command"
    bench: workflows
    goal: ≤ 1.25 × bare
    figures:
      all_commanded_10000: time
      all_at_once_ratio_to_bare_10000: relative to empty Temporal workflows
    missed: |
      Same cause and fix as the throughput. Both cores are saturated; in percent of one core: Temporal and its databases 69,
      worker 37, gateway 34 (mostly heartbeats), our database 24, simulated agents 10, reconciler 7.
  - what: Cost per node at 10,000 nodes relative to 100, fresh stores, Temporal on Postgres
    bench: workflows
    goal: ≤ 1.2
    figures:
      growth_of_cpu_ms_per_node: control plane CPU
      growth_of_stores_cpu_ms_per_node: Postgres and Temporal CPU
      growth_of_rows_per_node: rows
      growth_of_bytes_per_node: bytes
  - what: Gateway with 10,000 mTLS agents and a heartbeat every 30 s
    bench: gateway
    goal: RSS ≤ 1.35 × bare, round trip ≤ 25 ms, CPU ≤ 25% of a core
    figures:
      gateway_rss: RSS
      gateway_rss_ratio_to_bare_grpc: RSS relative to a bare grpc-js server
      heartbeat_round_trip_p99: heartbeat round trip, p99
      gateway_cpu: CPU
  - what: Gateway restart with 10,000 mTLS agents
    bench: reconnect
    goal: ≤ 90 s, peak ≤ 3 × mean, stall ≤ 500 ms
    figures:
      reconnect_all_back: time until all have reconnected
      reconnect_peak_to_mean: peak connection rate relative to the mean
      reconnect_longest_stall: longest gateway stall
  - what: 30,000 mTLS agents on three gateways, one of which is killed during a rollout
    bench: failover
    goal: all back in ≤ 90 s, no node skipped, no command twice
    figures:
      failover_all_back: time until all have reconnected
      failover_slowest_all_back: the same after the worst kill
      failover_nodes_not_upgraded: nodes skipped or failed
      failover_double_commands: duplicate commands
    missed: |
      Both cores are saturated. In percent of one core: the two gateways 72, the simulated agents 49, and the rest goes to
      Postgres, Temporal, the worker and the reconciler. A gateway serves its connected agents first, so only about 50
      return each second, where the goal needs 111. It takes a run with the agents on another machine to judge the goal.
  - what: Latency at 100 commands and 1,000 progress reports a second, p99
    bench: delivery
    goal: ≤ 50 ms
    figures:
      command_to_agent_p99: command to agent
      progress_to_row_p99: progress report to its commit
  - what: Latency from agent to event stream client, 1,000 nodes in flight
    bench: sse
    goal: p95 ≤ 250 ms, p99 ≤ 1 s
    figures:
      progress_to_watcher_p95: p95
      progress_to_watcher_p99: p99
  - what: Heartbeat ingestion
    bench: heartbeats
    goal: ≥ 20,000 rows/s
    figures:
      heartbeat_rows_per_second: one gateway, three rows per heartbeat
  - what: Planning and creating a rollout
    bench: plan
    goal: ≤ 1.4 × bare SQL for 10,000 nodes
    figures:
      plan_and_create_10000: 10,000 nodes
      plan_and_create_ratio_to_bare_10000: relative to bare SQL
      plan_and_create_100000: 100,000 nodes
      plan_and_create_ratio_to_bare_100000: relative to bare SQL
    missed: |
      Plan, creation and resolution are separate requests, possibly days apart, so each must read and evaluate the targets.
      In percent of the CPU time: the insert of the target rows 38, which the baseline has too, the three reads 19, other
      statements 9, and Node 35, of which the plan's response schema has 5. The baseline is a third of the total. Omitting
      `on conflict`, sorting the rows, hashing the groups and aggregating text instead of JSON gain nothing. Nor do one
      grouping key, `array_agg`, more `work_mem` or leaving the names unsorted.
  - what: First API page of a 10,000-node rollout
    bench: plan
    goal: ≤ 50 ms
    figures:
      first_page_p95_10000: repeated requests, p95
      first_page_unwatched_10000: first request in 30 s
      first_page_unwatched_ratio_to_bare_10000: relative to bare SQL
    missed: |
      The page is two requests with 33 statements. Each request still scans the rollout's rows once to find those that
      its decision needs (8 ms alone, twice that side by side). Fix: a partial index of the rows that have changed, which
      every status change would pay for.
  - what: 2,500 concurrent health checks
    bench: in-flight
    figures:
      not_proved_healthy: healthy nodes that did not pass
      verdict_late_p95: delay of the result, p95
      pause_taken: time to accept a pause
  - what: Agent
    bench: agent-footprint
    goal: RSS ≤ 80 MB (100 with ten nodes), CPU ≤ 0.5% of a core, first heartbeat ≤ 1 s
    figures:
      agent_rss: RSS
      agent_rss_ten_nodes: RSS with ten nodes
      agent_idle_cpu: idle CPU
      agent_first_report: time to the first heartbeat
      agent_program_size: binary size
      agent_deb_size: Debian package size
    missed: |
      The figure is of the very first start, which also writes each unit's hold and reloads systemd. A later start takes
      about 0.6 s: 0.4 s to load the program and prepare the components, and 0.2 s to hash its own 123 MB and connect.
  - what: Agent with ten validators at one block a second
    bench: signing-agent
    goal: RSS ≤ 100 MB, CPU ≤ 1% of a core
    figures:
      agent_rss_ten_validators: RSS
      agent_cpu_ten_validators: CPU
      agent_cpu_ten_full_nodes: CPU with ten nodes that are no validators
      agent_cpu_ratio_to_full_nodes: relative to those
    missed: |
      Ten nodes cost more than the goal without any signing. A profile shows no single cause: a new connection for each
      probe, each unit's properties over D-Bus and garbage collection, all without the optimizing compilers.
  - what: Paging for a Cosmos SDK validator with default settings
    bench: paging
    goal: ≤ 60 s each, and no incident for a restart
    figures:
      death_to_page: from the death of its host to the page, at worst
      recovery_to_close: from its first signature to the end of the incident, at worst
      incidents_per_death: incidents for one death
      incidents_by_agent_restart: for a restart of the agent
      incidents_by_server_restart: for a restart of the control plane
  - what: Evaluating and storing the heartbeats of 10,000 nodes, Postgres included
    bench: signing-fleet
    figures:
      cpu_with_signing: CPU, all of them validators
      cpu_without_signing: CPU without signing
      signing_cpu_ratio: with signing relative to without
      stored_with_signing: one stored heartbeat of a validator
      stored_without_signing: one without signing
  - what: Peak RSS with 1,000 idle agents for an hour
    bench: idle
    figures:
      idle_api_peak_rss: api
      idle_gateway_peak_rss: gateway
      idle_worker_peak_rss: worker
      idle_reconciler_peak_rss: reconciler
  - what: RSS growth in that hour, after the first ten minutes
    bench: idle
    figures:
      idle_api_rss_slope: api
      idle_gateway_rss_slope: gateway
      idle_worker_rss_slope: worker
      idle_reconciler_rss_slope: reconciler
  - what: CPU in that hour
    bench: idle
    figures:
      idle_api_cpu: api
      idle_gateway_cpu: gateway
      idle_worker_cpu: worker
      idle_reconciler_cpu: reconciler
      idle_postgres_cpu: Postgres
      idle_temporal_cpu: Temporal
  - what: Inputs that are large or over a limit
    bench: inputs
    goal: refused in ≤ 2 s; about 10 × the cost (≤ 12) at 10 × the size
    figures:
      slowest_refusal: slowest refusal, CPU time
      steepest_cpu_growth: steepest growth of CPU time
      steepest_heap_growth: steepest growth of allocated memory
  - what: Dashboard overview with 10,000 nodes on 100 chains, empty browser cache
    bench: dashboard
    goal: ≤ 1 s
    figures:
      overview_paint: painted
      overview_paint_ratio_to_baseline: relative to four nodes
  - what: Soak test that kills processes at random
    bench: soak
    goal: 0 duplicates, 0 lost events, 0 skipped nodes, 0 disagreements
    figures:
      soak_minutes: length
      soak_kills: processes killed
      soak_double_commands: duplicate commands
      soak_lost_events: lost events
      soak_skipped_nodes: healthy nodes skipped
      soak_rows_that_disagree: node records that disagree with the agent
# Published below the table.
not_measured: |
  - Missed blocks of a validator that starts slowly. The test chain has almost no state, so its nodes restart within one block.
  - The wait for a good moment to stop in `ansible`, whose agents have no RPC endpoint.
  - The download of a release and the first export of a container's image, which both grow with its size. `tool-time`
    alternates two releases, so its median is of upgrades that find them in a backup.
  - Health checks of 10,000 nodes at once. The simulated agents of `workflows` reply immediately, skip validation and
    report every 24 s, while real agents report every 5 s. `in-flight` covers 2,500 nodes with validation.
  - A gateway's loss with 30,000 agents at the real heartbeat rate. In `failover`, the 300 nodes that are upgraded report
    every 5 s, and the others every 24 s. The simulated agents and the control plane saturate both cores, so the time
    that gateways with spare CPU need is not measured either.
  - Reconnects that resume TLS sessions. Agents always make a full handshake. The simulated ones use X25519; P-384
    costs twice as much.
  - Memory growth under an hour of continuous rollouts (`npm run bench -- soak 60 1 quiet`).
