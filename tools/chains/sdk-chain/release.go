package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"cosmossdk.io/log/v2"
	"github.com/cosmos/cosmos-sdk/types/module"
	upgradekeeper "github.com/cosmos/cosmos-sdk/x/upgrade/keeper"
	upgradetypes "github.com/cosmos/cosmos-sdk/x/upgrade/types"
)

// Set with -ldflags "-X main.NAME=VALUE".
var (
	// plans lists the upgrade plans that this release can apply, separated by commas.
	plans string
	// migration is "at-start" in a release for a halt height, which has no plan to migrate in,
	// and "crashes" in a release whose migration panics.
	migration string
)

func prepareRelease(upgrades *upgradekeeper.Keeper, logger log.Logger) {
	handler := func(_ context.Context, _ upgradetypes.Plan, versions module.VersionMap) (module.VersionMap, error) {
		migrate(logger)
		return versions, nil
	}
	for name := range strings.SplitSeq(plans, ",") {
		if name != "" {
			upgrades.SetUpgradeHandler(name, handler)
		}
	}
	if migration == "at-start" {
		migrate(logger)
	}
}

// migrate changes no state. It blocks for FORKD_MIGRATION_SECONDS, as a migration of a large store would.
func migrate(logger log.Logger) {
	duration, err := time.ParseDuration(fmt.Sprintf("0%ss", os.Getenv("FORKD_MIGRATION_SECONDS")))
	if err != nil {
		panic(fmt.Errorf("FORKD_MIGRATION_SECONDS must be a number: %w", err))
	}
	logger.Info("migration started", "duration", duration.String())
	time.Sleep(duration)
	if migration == "crashes" {
		panic("this release has a broken migration")
	}
	logger.Info("migration finished")
}
