package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"cosmossdk.io/log/v2"
	dbm "github.com/cosmos/cosmos-db"
	"github.com/cosmos/cosmos-sdk/types/module"
	upgradekeeper "github.com/cosmos/cosmos-sdk/x/upgrade/keeper"
	upgradetypes "github.com/cosmos/cosmos-sdk/x/upgrade/types"
)

// Set with -ldflags "-X main.NAME=VALUE".
var (
	// plans lists the upgrade plans that this release can apply, separated by commas.
	plans string
	// migration is "at-start" in a release for a halt height, which has no plan to migrate in,
	// "crashes" in a release whose migration panics, and "damages" if it ruins the database first.
	// "damages-at-start" does that without a plan.
	migration string
)

func prepareRelease(upgrades *upgradekeeper.Keeper, db dbm.DB, logger log.Logger) {
	handler := func(_ context.Context, _ upgradetypes.Plan, versions module.VersionMap) (module.VersionMap, error) {
		migrate(db, logger)
		return versions, nil
	}
	for name := range strings.SplitSeq(plans, ",") {
		if name != "" {
			upgrades.SetUpgradeHandler(name, handler)
		}
	}
	if strings.HasSuffix(migration, "at-start") {
		migrate(db, logger)
	}
}

// migrate blocks for FORKD_MIGRATION_SECONDS, as a migration of a large store would.
func migrate(db dbm.DB, logger log.Logger) {
	duration, err := time.ParseDuration(fmt.Sprintf("0%ss", os.Getenv("FORKD_MIGRATION_SECONDS")))
	if err != nil {
		panic(fmt.Errorf("FORKD_MIGRATION_SECONDS must be a number: %w", err))
	}
	logger.Info("migration started", "duration", duration.String())
	time.Sleep(duration)
	if strings.HasPrefix(migration, "damages") {
		// This record names the last committed version. The write bypasses the block, so the crash does not undo it,
		// and no release can open the database afterwards.
		if err := db.SetSync([]byte("s/latest"), []byte{0xff}); err != nil {
			panic(err)
		}
		panic("this release has damaged the database")
	}
	if migration == "crashes" {
		panic("this release has a broken migration")
	}
	logger.Info("migration finished")
}
