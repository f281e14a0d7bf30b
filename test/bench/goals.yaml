# What the figures have to be, in the order of docs/performance.md, which is written from this file and test/bench/results.
#   what      the figure in words, with what it is held to
#   goal      for people; the benches hold the numbers
#   bench     which one measures it
#   figures   their names in the bench's results
#   missed    the profile, what was tried, what it would take: told below the table while a figure misses its goal
goals:
  - what: downtime of a live CometBFT node ÷ the same bare steps in one shell script
    goal: ≤ 1.10
    bench: downtime
    figures:
      - systemd_downtime_ratio_to_bare_steps
      - docker_host_network_downtime_ratio_to_bare_steps
      - process_downtime_ratio_to_bare_steps
  - what: the same for a daemon that stops and starts at once ÷ stop, rename, start in one shell
    goal: ≤ 1.5
    bench: swap
    figures: [systemd_quick_daemon_downtime_ratio_to_shell]
    missed: |
      Traced (strace): between the end of `systemctl stop` and `systemctl start` the agent runs `systemctl` in two steps more (what the unit is now; `reset-failed` beside another look), each 5-10 ms
      of starting a program, and brings its record and the folder of the binary to disk. ADR 0019 has moved what could be moved; the looks are what "already done" and the count of restarts are judged by
      after a crash. With CometBFT, which takes 70 ms by itself, they don't show. It would take a connection to systemd's bus that the agent keeps open instead of a program for each question.
  - what: container swap, host network ÷ Compose 2 `up -d`
    goal: ≤ 1.10
    bench: swap
    figures: [docker_host_network_swap_ratio_to_compose]
    missed: |
      Compose makes the new container before it stops the old one, as the agent does; what is left are the agent's looks at both containers and its record on the disk between stop and start, some 30 ms.
      On a busy machine the ratio is 1. It would take asking the engine once for both containers, and the record of the stop to be written while the engine stops.
  - what: container swap, published port ÷ Compose 2 `up -d`
    goal: ≤ 0.5
    bench: swap
    figures: [docker_published_port_swap_ratio_to_compose]
  - what: the tool's own time per node outside of downtime
    goal: ≤ 1.5 s
    bench: tool-time
    figures: [tool_time_per_node_systemd, tool_time_per_node_docker]
  - what: "ten hosts, batch 1, stable time 0 ÷ Ansible with `serial: 1`"
    goal: ≤ 0.2
    bench: ansible
    figures: [ten_hosts_ratio_to_ansible, ten_hosts_unproved_ratio_to_ansible]
    missed: |
      Profiled on 2026-12-01: of 4.4 s a host, the agent's steps take 1.2 s (the stop, which is the node's own, 0.4), the proof 2.9 s, and all of the control plane 0.3 s. The node shows its metrics half a second and its height two
      seconds after its start, and a proof wants two good readings: Ansible's steps end at the restart and prove nothing. Mended: `stable_seconds: 0` was taken for ten seconds; agents report at once after a
      change and again soon, and such reports wake the loop that judges, so a proof ends within a second of the node's being ready. Tried: without the proof (`skip_validation`, "unproved") a host still takes 2.9 s.
      It would take that, a start that isn't watched, and the next host's download and backup done ahead. Ansible took 36 s on that day's machine and 57 s in the kept run: that, not our speed,
      is why both ratios to it have improved (from 1.31 and 0.86).
  - what: "ten hosts, batch 1, stable time 10 s ÷ Ansible with `serial: 1`"
    goal: ≤ 0.85
    bench: ansible
    figures: [ten_hosts_10s_stable_ratio_to_ansible]
  - what: rollback from the local backup with the network cut, beyond the node's own start
    goal: < 5 s
    bench: rollback
    figures: [systemd_rollback_beyond_own_start, docker_rollback_beyond_own_start]
  - what: node workflows per second ÷ a bare Temporal workflow of the same eight steps
    goal: ≥ 0.85
    bench: workflows
    figures: [node_workflows_ratio_to_bare_1000]
    missed: |
      Profiled at 1,000 nodes: a node costs 180 ms of processor time (worker 63, Temporal 50, Postgres 46, gateway and reconciler 10 each) and 120 statements. Mended: offers that lapsed in the
      engine's queue and what grew with the nodes in flight. It would take the steps of many nodes in one transaction.
  - what: "`all_at_once` over 10,000 simulated agents, until all are commanded ÷ the bare rate"
    goal: ≤ 1.25
    bench: workflows
    figures: [all_at_once_ratio_to_bare_10000]
    missed: |
      As above: the bare rate is that of workflows whose steps before the command do nothing, taken from 1,000 of them after each round. At 10,000 nodes both cores are full; in % of one: worker 48,
      Temporal 47, Postgres 39, gateway 19, reconciler 8, the simulated fleet 8.
  - what: gateway with 10,000 mTLS agents at 30 s, RSS ÷ bare grpc-js
    goal: ≤ 1.35
    bench: gateway
    figures: [gateway_rss_ratio_to_bare_grpc]
  - what: the same, heartbeat round trip p99
    goal: ≤ 25 ms
    bench: gateway
    figures: [heartbeat_round_trip_p99]
  - what: the same, processor time
    goal: ≤ 25 % of a core
    bench: gateway
    figures: [gateway_cpu]
  - what: command to agent, and progress to row, p99 at 100 commands/s and 1,000 progress/s
    goal: ≤ 50 ms each
    bench: delivery
    figures: [command_to_agent_p99, progress_to_row_p99]
  - what: agent's progress → SSE watcher, 1,000 nodes in flight, p95 and p99
    goal: ≤ 250 ms, ≤ 1 s
    bench: sse
    figures: [progress_to_watcher_p95, progress_to_watcher_p99]
  - what: gateway killed with 10,000 mTLS agents, until all are back
    goal: ≤ 90 s
    bench: reconnect
    figures: [reconnect_all_back]
  - what: the same, peak ÷ mean connect rate
    goal: ≤ 3
    bench: reconnect
    figures: [reconnect_peak_to_mean]
  - what: the same, longest stall of the gateway
    goal: ≤ 500 ms
    bench: reconnect
    figures: [reconnect_longest_stall]
  - what: heartbeat ingest, batched (a heartbeat is three rows, its own, its node's and its component's)
    goal: ≥ 20,000 rows/s
    bench: heartbeats
    figures: [heartbeat_rows_per_second]
  - what: plan + create for 10,000 and 100,000 targets
    goal: ≤ 1 s, ≤ 8 s
    bench: plan
    figures: [plan_and_create_10000, plan_and_create_100000]
    missed: |
      Reading and judging the targets happens three times (plan, creation, resolution), and each time most of it is bringing 10,000 rows from Postgres into objects; of the insert a third or more are
      checks of foreign keys. Plan and creation alone, without the rows of targets, which the workflow writes afterwards, are 0.58 s and 5.7 s. Mended: the rows are written in one statement (resolution 711 to 416 ms on a busy machine), what isn't asked isn't read. It would take one query for eligibility and names.
  - what: first page of a 10,000-node rollout from the API, p95
    goal: ≤ 50 ms
    bench: plan
    figures: [first_page_p95_10000, first_page_unwatched_10000]
    missed: |
      A page that is watched reads only the rows that changed; left are some thirty statements and two decisions over 10,000 rows. The first look in 30 s reads all rows.
      It would take a decision that reads the current batch alone.
  - what: "cost per node beyond its idle agent, at 10,000 nodes ÷ at 100"
    goal: ≤ 1.2
    bench: workflows
    figures: [growth_of_cpu_ms_per_node, growth_of_rows_per_node, growth_of_bytes_per_node]
  - what: the same for the processor time of Postgres and Temporal
    goal: ≤ 1.2
    bench: workflows
    figures: [growth_of_stores_cpu_ms_per_node]
    missed: |
      The five rounds share their stores, and later ones cost more: 101, 105, 113, 130 and 142 ms a node (the roles: 70, 68, 73, 84, 90). Bare workflows slowed by about as much (31 % against our 36 %),
      while Temporal's SQLite file grew to 1.4 GB; how much of it is the shared machine is not known. The statement seen most in the last round was the staging loop's scan of all past rollouts' rows:
      it has an index since (migration 0033), which these figures don't show yet. To tell a fleet's size from its history it would take fresh stores for each round, and Temporal on Postgres.
  - what: 2,500 nodes that prove their health at the same time, and an operator's pause while they begin
    goal: told
    bench: in-flight
    figures: [most_in_flight, not_proved_healthy, verdict_late_p95, pause_taken]
  - what: agent, RSS
    goal: ≤ 80 MB
    bench: agent-footprint
    figures: [agent_rss]
  - what: agent, idle CPU
    goal: ≤ 0.5 % of a core
    bench: agent-footprint
    figures: [agent_idle_cpu]
  - what: agent, start to first heartbeat
    goal: ≤ 1 s
    bench: agent-footprint
    figures: [agent_first_report]
  - what: agent, size of what is shipped
    goal: told
    bench: agent-footprint
    figures: [agent_program_size, agent_deb_size]
  - what: control plane, idle with 1,000 agents for an hour, RSS of each process
    goal: told
    bench: idle
    figures: [idle_api_peak_rss, idle_gateway_peak_rss, idle_worker_peak_rss, idle_reconciler_peak_rss]
  - what: the same, processor time of each process
    goal: told
    bench: idle
    figures:
      [idle_api_cpu, idle_gateway_cpu, idle_worker_cpu, idle_reconciler_cpu, idle_postgres_cpu, idle_temporal_cpu]
  - what: the same, growth of RSS from the tenth minute on
    goal: told
    bench: idle
    figures: [idle_api_rss_slope, idle_gateway_rss_slope, idle_worker_rss_slope, idle_reconciler_rss_slope]
  - what: soak with kills, double commands, lost events, rows that disagree with agents
    goal: 0, 0, 0
    bench: soak
    figures: [soak_double_commands, soak_lost_events, soak_rows_that_disagree]
# What nobody has measured, and what it would take.
open: |
  - 10,000 nodes that prove their health. The agents of `workflows` answer at once, skip validation and report every 20 s, where real ones do every 10 s at least;
    with validation and reports every 10 s, 2,500 nodes are measured (`in-flight`).
  - Reconnects with resumed TLS sessions: agents make a whole handshake each time. Simulated ones offer X25519; where OpenSSL is set to prefer P-384 a handshake costs twice as much.
  - An hour of soak without kills, for slopes under work: `npm run bench -- soak 60 1 quiet`. What an idle fleet holds over an hour is measured (`idle`).
# A line a series over what its names end with (`plan_1000`, `plan_10000` …), both axes logarithmic.
plots:
  - title: Before the first node, by targets
    bench: plan
    unit: ms
    series: [plan, create, resolve_targets, first_page_p95]
  - title: Cost per node, by nodes of the rollout
    bench: workflows
    unit: CPU ms, rows, bytes
    series: [cpu_ms_per_node, rows_per_node, bytes_per_node]
