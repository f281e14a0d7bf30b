# Which test proves which promise of the specification (node-upgrade-rollout.md beside this file). `npm run spec-coverage`
# takes the promises from the text, so an item that nobody proves is told; `*` stands for any text. One entry a test.

# names and shapes, compared with the text itself
- {
    items: ["table:*", "column:*", "index:*"],
    test: test/specification/specification.test.ts,
    title: "%s of the specification is in the schema",
  }
- {
    items: ["edge:*", "state:*"],
    test: test/specification/specification.test.ts,
    title: "%s of the specification is in a transition table",
  }
- {
    items: ["endpoint:* /api/v1/rollouts*", "endpoint:* /api/v1/rollout-groups*"],
    test: test/specification/specification.test.ts,
    title: "%s of the specification is served",
  }
- {
    items: ["activity:*"],
    test: test/specification/specification.test.ts,
    title: "%s of the specification is registered under its name",
  }
- {
    items: ["metric:*"],
    test: test/specification/specification.test.ts,
    title: "%s of the specification has its type and its labels",
  }
- {
    items: ["event:*"],
    test: test/specification/specification.test.ts,
    title: "%s of the specification is an event kind",
  }
- {
    items:
      [
        "action:*",
        "row:Phase Reporting / backup_state",
        "row:Phase Reporting / stop_node",
        "row:Phase Reporting / install_artifact",
        "row:Phase Reporting / start_node",
      ],
    test: packages/domain/src/transition.test.ts,
    title: "the actions show their phases in the order in which phases follow each other",
  }

# behaviour: manifests and creation
- items:
    [
      "line:Manifest Loader / **Auto mode:*",
      "line:Creating a Rollout / `POST /api/v1/rollouts` with `upgrade_id`*",
      "line:Creating a Rollout / Control plane loads manifest*",
    ]
  test: packages/controlplane/src/rollouts/create-rollout.db.test.ts
  title: fills what the upgrade is from the manifest, and waits as long as the chain says
- items:
    [
      "line:Manifest Loader / **Manual mode:*",
      "line:Creating a Rollout / `POST /api/v1/rollouts` with `chain_profile_id`*",
    ]
  test: packages/controlplane/src/rollouts/create-rollout.db.test.ts
  title: create a manual rollout that breaks none
- {
    items: ["rule:1", "rule:4", "rule:6", "rule:7"],
    test: packages/controlplane/src/rollouts/create-rollout.db.test.ts,
    title: refuse rule %s,
  }
- {
    items: ["rule:2", "rule:3"],
    test: packages/controlplane/src/rollouts/create-rollout.db.test.ts,
    title: refuse rule %s for images,
  }
- {
    items: ["rule:5"],
    test: packages/controlplane/src/rollouts/create-rollout.db.test.ts,
    title: holds when several are created at the same moment,
  }
- {
    items: ["rule:8"],
    test: packages/domain/src/rollout-rules.test.ts,
    title: "rule 8: component_index is unique and follows component_order",
  }
- {
    items: ["rule:9"],
    test: packages/domain/src/rollout-rules.test.ts,
    title: "rule 9: a policy, a version and a place for every component",
  }
- {
    items: ["row:State Compatibility Validation / *", "row:Rollback Guarantee Tiers / *"],
    test: packages/domain/src/activity-budget.test.ts,
    title: the tier of a rollback is declared by the migration type,
  }
- {
    items:
      [
        "line:Config Rendering Pipeline / Load base*",
        "line:Config Rendering Pipeline / Build*",
        "line:Config Rendering Pipeline / Include*",
      ],
    test: packages/controlplane/src/config-rendering/render-configs.test.ts,
    title: "fills in what is known of chain, node and rollout",
  }
- {
    items: ["line:Config Rendering Pipeline / Apply*"],
    test: packages/controlplane/src/rollouts/create-rollout.db.test.ts,
    title: "keep template, variables and overrides as they were",
  }
- {
    items: ["line:Config Rendering Pipeline / Render*"],
    test: packages/controlplane/src/config-rendering/go-template-build.test.ts,
    title: "go-template.wasm.gz is what its Go source builds to, byte for byte",
  }

# behaviour: the agent
- {
    items: ["line:Executor / Check*"],
    test: packages/agent/src/upgrade/executor.test.ts,
    title: does not undo what it found done already,
  }
- {
    items: ["line:Executor / On failure*", "line:Per-Action Compensation / *"],
    test: packages/agent/src/upgrade/executor.test.ts,
    title: "undoes completed steps in reverse order, and starts the service last",
  }
- {
    items: ["line:Handling Failures / Individual*", "section:Agent Upgrade Handler / UpgradeAction Interface"],
    test: packages/agent/src/upgrade/executor.test.ts,
    title: "leaves the host as it was, with the old version running",
  }
- {
    items: ["line:Executor / Checkpoint*", "row:Three-Layer Idempotency / 2*"],
    test: packages/agent/src/upgrade/executor.test.ts,
    title: "goes on when it is back: the new version runs, stopped once",
  }
- {
    items: ["line:Executor / Execute*"],
    test: packages/domain/src/activity-budget.test.ts,
    title: every action has a budget,
  }
- {
    items: ["row:Three-Layer Idempotency / 1*"],
    test: packages/agent/src/upgrade/upgrade-handler.test.ts,
    title: "is done once, however often the command comes",
  }
- {
    items: ["row:Three-Layer Idempotency / 3*"],
    test: packages/agent/src/upgrade/upgrade-handler.test.ts,
    title: is done again when the host no longer shows what the record says,
  }
- {
    items:
      [
        "section:Agent Upgrade Handler / RuntimeAdapter Interface",
        "section:Architecture / Agent Three-Layer Architecture",
      ],
    test: packages/agent/src/runtime/conformance.test.ts,
    title: which does nothing wrong is not,
  }
- {
    items: ["adapter:Systemd Adapter.*"],
    test: packages/agent/src/runtime/systemd/systemd-adapter.host.test.ts,
    title: the systemd adapter inside a host,
  }
- {
    items: ["adapter:Docker Adapter.*"],
    test: packages/agent/src/runtime/docker/docker-adapter.host.test.ts,
    title: the Docker adapter inside a host,
  }
- {
    items: ["section:Compensation and Rollback / Backup Directory"],
    test: packages/agent/src/runtime/file-adapter.test.ts,
    title: "brings back content, mode, owner and time of every file",
  }

# behaviour: workflows
- {
    items:
      [
        "workflow:RolloutWorkflow",
        "workflow:UpgradeNodeWorkflow",
        "attribute:UpgradeNodeWorkflow.*",
        "line:Monitoring Progress / Temporal UI*",
        "section:Architecture / Workflow Hierarchy",
      ],
    test: packages/controlplane/src/workflows/upgrade-node.workflow.test.ts,
    title: "carries the search attributes and, while it waits, the heartbeat details of the specification",
  }
- {
    items: ["attribute:RolloutWorkflow.*"],
    test: packages/controlplane/src/workflows/upgrade-node.workflow.test.ts,
    title: "carries the search attributes and, while it waits, the heartbeat details of the specification",
  }
- {
    items: ["signal:RolloutWorkflow.pause", "signal:RolloutWorkflow.resume", "line:Pausing and Resuming / `POST*"],
    test: packages/controlplane/src/workflows/rollout-controls.workflow.test.ts,
    title: "pause: what runs ends, nothing new begins until resume",
  }
- {
    items: ["signal:RolloutWorkflow.cancel"],
    test: packages/controlplane/src/workflows/rollout-controls.workflow.test.ts,
    title: "cancel: what runs ends, the rest is left out, then the rollout is canceled",
  }
- {
    items: ["signal:RolloutWorkflow.force"],
    test: packages/controlplane/src/workflows/rollout-controls.workflow.test.ts,
    title: "force: lifts the pause of the threshold and holds from then on",
  }
- {
    items:
      [
        "line:RolloutWorkflow / Activity: *",
        "line:RolloutWorkflow / Per batch*",
        "line:RolloutWorkflow / Final batch*",
        "line:Rolling / Upgrade*",
      ],
    test: packages/controlplane/src/workflows/rollout-strategies.workflow.test.ts,
    title: "rolling: upgrades every node, batch after batch, and confirms each",
  }
- {
    items:
      [
        "line:RolloutWorkflow / Evaluate*",
        "line:Rolling / After*",
        "line:Rolling / If*",
        "line:Rolling / Operator*",
        "line:Pausing and Resuming / Auto-pause*",
      ],
    test: packages/controlplane/src/workflows/rollout-controls.workflow.test.ts,
    title: "threshold: pauses when too many failed, resume acknowledges them, the next failure pauses again",
  }
- {
    items:
      [
        "line:RolloutWorkflow / Canary*",
        "line:Canary / Batch 0*",
        "line:Canary / Extended*",
        "line:Canary / If canary healthy*",
      ],
    test: packages/controlplane/src/workflows/rollout-strategies.workflow.test.ts,
    title: "canary: the rest waits until the canary was watched for twice the health wait",
  }
- {
    items: ["line:Canary / If canary fails*"],
    test: packages/controlplane/src/workflows/rollout-strategies.workflow.test.ts,
    title: "canary: a failed canary pauses the rollout and no other node is touched",
  }
- {
    items: ["line:Canary / **Breaking*", "line:Canary Approval for Breaking Migrations / *"],
    test: packages/controlplane/src/workflows/rollout-strategies.workflow.test.ts,
    title: "breaking migration: waits for its approval through a restart of the worker and of the reconcilers",
  }
- {
    items: ["line:RolloutWorkflow / `continue-as-new`*"],
    test: packages/controlplane/src/workflows/engine-losses.workflow.test.ts,
    title: "loses no signal, however many arrive while it happens",
  }
- {
    items: ["line:All-at-Once / All*", "line:All-at-Once / For hard forks*"],
    test: packages/controlplane/src/workflows/rollout-strategies.workflow.test.ts,
    title: "all_at_once: every node is under way at the same time",
  }
- {
    items: ["line:All-at-Once / `force_continue*"],
    test: packages/domain/src/failure-threshold.test.ts,
    title: force_continue completes all nodes whatever fails,
  }
- {
    items: ["line:All-at-Once / `SkipValidation*"],
    test: packages/controlplane/src/workflows/upgrade-node.workflow.test.ts,
    title: "skip_validation: succeeds without a proof of health, and says so",
  }
- {
    items: ["row:UpgradeNodeWorkflow / SendUpgrade*"],
    test: packages/controlplane/src/workflows/upgrade-node.workflow.test.ts,
    title: "agent undid it: the row is rolled_back, the node has its state back, no incident",
  }
- {
    items: ["row:UpgradeNodeWorkflow / UpdateVersion*"],
    test: packages/controlplane/src/workflows/upgrade-node.workflow.test.ts,
    title: "health is not proved: compensated; the row is failed with phase ROLLED_BACK and the old version is recorded",
  }
- {
    items:
      [
        "row:UpgradeNodeWorkflow / FAILED_ROLLBACK",
        "incident:upgrade_failed",
        "line:Handling Failures / `FAILED_ROLLBACK`*",
        "line:Rollback Guarantee Tiers / Critical incident*",
      ],
    test: packages/controlplane/src/workflows/upgrade-node.workflow.test.ts,
    title: "agent could not undo it: FAILED_ROLLBACK, degraded, one critical incident with the recovery plan",
  }
- {
    items: ["subject:*"],
    test: packages/controlplane/src/events/nats-publication.db.test.ts,
    title: "publishes the specification's subjects with payloads of their schema, in the order of the outbox",
  }
- {
    items: ["row:Activity Profiles / ProfileHealthValidation"],
    test: packages/controlplane/src/workflows/upgrade-node.workflow.test.ts,
    title: "a proof of health takes as long as the rollout says, and is not tried again (spec, Activity Profiles)",
  }
- {
    items: ["row:Activity Profiles / ProfileUpgradeDefault"],
    test: packages/domain/src/activity-budget.test.ts,
    title: it is never under the ten minutes of the specification,
  }
- {
    items: ["line:Full Rollout Rollback / *", "line:Full Rollback / *"],
    test: packages/controlplane/src/workflows/rollout-controls.workflow.test.ts,
    title: "takes every succeeded node back to what it ran before, and ends rolled_back",
  }
- {
    items: ["incident:upgrade_rollback_failed"],
    test: packages/controlplane/src/workflows/rollout-controls.workflow.test.ts,
    title: "that fails on a node ends failed, with one critical incident",
  }
- {
    items: ["line:Handling Failures / Retry*"],
    test: packages/controlplane/src/workflows/rollout-controls.workflow.test.ts,
    title: "gives a failed node another attempt from the beginning, also after the rollout has ended",
  }
- {
    items: ["line:Creating a Rollout / `POST /api/v1/rollouts/{id}/start`*"],
    test: packages/controlplane/src/rollouts/order-control.db.test.ts,
    title: makes the rollout running in the same transaction,
  }
- {
    items: ["line:Monitoring Progress / `GET /api/v1/rollouts/{id}`*"],
    test: packages/controlplane/src/rollouts/rollout-read-model.db.test.ts,
    title: says in sentences why it waits,
  }
- {
    items: ["line:Monitoring Progress / `GET /api/v1/rollouts/{id}/nodes`*"],
    test: packages/controlplane/src/rollouts/rollout-read-model.db.test.ts,
    title: "shows phase, progress of its command, error, checksums and what health still misses",
  }

# behaviour: health
- {
    items: ["line:WaitForHealthValidation / At least*"],
    test: packages/controlplane/src/health/health-validation.db.test.ts,
    title: "counts no heartbeat that was received before the result, or on an earlier session",
  }
- {
    items: ["line:WaitForHealthValidation / `application_health*", "line:WaitForHealthValidation / `sync_status*"],
    test: packages/domain/src/health-verdict.test.ts,
    title: "%s in the last two fails the node",
  }
- {
    items: ["line:WaitForHealthValidation / Node state*"],
    test: packages/domain/src/health-verdict.test.ts,
    title: "a node that is %s is not healthy",
  }
- {
    items:
      ["line:WaitForHealthValidation / No crashloop*", "line:Rollback Guarantee Tiers / Health validation detects*"],
    test: packages/controlplane/src/health/health-validation.db.test.ts,
    title: "fails a crash loop at once, before the time is over, with the number of restarts",
  }
- {
    items: ["row:Phase Reporting / (Temporal*", "section:Data Model / NodeConfigState"],
    test: packages/controlplane/src/workflows/upgrade-node.workflow.test.ts,
    title: "health is not proved: compensated; the row is failed with phase ROLLED_BACK and the old version is recorded",
  }
- {
    items: ["incident:upgrade_stalled"],
    test: packages/controlplane/src/health/health-validation.db.test.ts,
    title: raises upgrade_stalled when the time is over and the node lives but is not proved,
  }
- {
    items: ["line:Maintenance State Exemption / *"],
    test: packages/controlplane/src/health/heartbeat-evaluator.db.test.ts,
    title: "leaves nodes in maintenance alone, silent or sick (spec ",
  }
- {
    items: ["section:Health Validation / MaintenanceCleanup Loop"],
    test: packages/controlplane/src/rollouts/maintenance-cleanup.db.test.ts,
    title: releases a node whose attempt is over to the state it had before,
  }
- {
    items:
      [
        "line:Rollback Guarantee Tiers / Binary + config restored*",
        "line:Rollback Guarantee Tiers / Node starts*",
        "line:Rollback Guarantee Tiers / Node set to*",
        "line:Rollback Guarantee Tiers / Operator-initiated*",
      ],
    test: packages/controlplane/src/rollouts/attempt-end.test.ts,
    title: "that gets unhealthy stays on the old version and is degraded (spec, Tier 3)",
  }

# chains without a change of code
- {
    items:
      [
        "line:Chain-Agnostic Verification / Create chain config YAML with `runtime: { type: systemd*",
        "line:Chain-Agnostic Verification / Provision nodes",
        "line:Chain-Agnostic Verification / Create rollout with new*",
        "line:Chain-Agnostic Verification / Executor runs*",
      ],
    test: test/e2e/live-chain.e2e.test.ts,
    title: "goes from v0.38.17 to v0.38.21, a member of an archive",
  }
- {
    items:
      [
        "line:Chain-Agnostic Verification / Create chain config with `runtime: { type: docker*",
        "line:Chain-Agnostic Verification / Create rollout -> agent*",
      ],
    test: test/e2e/docker-host.e2e.test.ts,
    title: runs the new image with the data of the old one,
  }
- {
    items: ["line:Chain-Agnostic Verification / New imperative*"],
    test: test/architecture/import-rules.test.ts,
    title: "a forbidden import planted in %s is found: %s",
  }

# behaviour: groups
- items: ["workflow:RolloutGroupWorkflow", "attribute:RolloutGroupWorkflow.*"]
  test: packages/controlplane/src/workflows/rollout-group.workflow.test.ts
  title: "its rollouts are children of its workflow, found by the search attribute GroupID (spec)"
- items: ["row:RolloutGroupWorkflow / partial_ok"]
  test: packages/controlplane/src/workflows/rollout-group.workflow.test.ts
  title: "a second component that fails leaves the first one upgraded and the group partial"
- items:
    [
      "row:RolloutGroupWorkflow / rollback_all",
      "line:Group Rollback (`rollback_all` Policy) / Reverse-order*",
      "line:Group Rollback (`rollback_all` Policy) / Each component*",
      "line:Group Rollback (`rollback_all` Policy) / Group marked*",
    ]
  test: packages/controlplane/src/workflows/rollout-group.workflow.test.ts
  title: "takes back the nodes of the component that failed first, then the component before it"
- items: ["row:RolloutGroupWorkflow / manual"]
  test: packages/controlplane/src/workflows/rollout-group.workflow.test.ts
  title: "pauses the group with its component, and skip goes on without it"
- items: ["signal:RolloutGroupWorkflow.pause", "signal:RolloutGroupWorkflow.resume", "signal:RolloutGroupWorkflow.skip"]
  test: packages/controlplane/src/workflows/rollout-group.workflow.test.ts
  title: "signals sent by hand are stored as controls by the next question, once each"
- items: ["signal:RolloutGroupWorkflow.cancel"]
  test: packages/controlplane/src/workflows/rollout-group.workflow.test.ts
  title: "cancel ends the component and begins no later one"
- items: ["signal:RolloutGroupWorkflow.rollback"]
  test: packages/controlplane/src/workflows/rollout-group.workflow.test.ts
  title: "rollback opens a completed group again, on the same rows"
- items: ["line:Creating a Rollout / `POST /api/v1/rollout-groups` with*"]
  test: packages/controlplane/src/rollout-groups/group-routes.db.test.ts
  title: "stores what each component becomes, and begins nothing"
- items:
    [
      "line:Creating a Rollout / `POST /api/v1/rollout-groups/{id}/start`*",
      "line:Monitoring Progress / `GET /api/v1/rollout-groups/{id}/status`*",
    ]
  test: packages/controlplane/src/rollout-groups/group-routes.db.test.ts
  title: "start makes it run and tells the engine; what is not legal now is a 409 with the reason"
