package main

import (
	_ "embed"

	"cosmossdk.io/depinject"
	"cosmossdk.io/depinject/appconfig"
	"cosmossdk.io/log/v2"
	abci "github.com/cometbft/cometbft/abci/types"
	dbm "github.com/cosmos/cosmos-db"
	"github.com/cosmos/cosmos-sdk/runtime"
	"github.com/cosmos/cosmos-sdk/server"
	servertypes "github.com/cosmos/cosmos-sdk/server/types"
	sdk "github.com/cosmos/cosmos-sdk/types"
	upgradekeeper "github.com/cosmos/cosmos-sdk/x/upgrade/keeper"

	// Each import registers a module that app.yaml names.
	_ "github.com/cosmos/cosmos-sdk/x/auth"
	_ "github.com/cosmos/cosmos-sdk/x/auth/tx/config"
	_ "github.com/cosmos/cosmos-sdk/x/bank"
	_ "github.com/cosmos/cosmos-sdk/x/consensus"
	_ "github.com/cosmos/cosmos-sdk/x/distribution"
	_ "github.com/cosmos/cosmos-sdk/x/evidence"
	_ "github.com/cosmos/cosmos-sdk/x/genutil"
	_ "github.com/cosmos/cosmos-sdk/x/gov"
	_ "github.com/cosmos/cosmos-sdk/x/slashing"
	_ "github.com/cosmos/cosmos-sdk/x/staking"
	_ "github.com/cosmos/cosmos-sdk/x/upgrade"
)

//go:embed app.yaml
var appYAML []byte

var appConfig = appconfig.LoadYAML(appYAML)

// newApp is the server's AppCreator, whose signature leaves no way to report an error but a panic.
func newApp(logger log.Logger, db dbm.DB, options servertypes.AppOptions) servertypes.Application {
	var (
		builder  *runtime.AppBuilder
		upgrades *upgradekeeper.Keeper
	)
	config := depinject.Configs(appConfig, depinject.Supply(logger, options))
	if err := depinject.Inject(config, &builder, &upgrades); err != nil {
		panic(err)
	}
	app := builder.Build(db, server.DefaultBaseappOptions(options)...)
	home, _ := options.Get("home").(string)
	app.SetProcessProposal(pausable(home))
	app.SetInitChainer(func(ctx sdk.Context, request *abci.RequestInitChain) (*abci.ResponseInitChain, error) {
		// While any store is empty, every query fails with "version does not exist".
		ctx.KVStore(app.UnsafeFindStoreKey("evidence")).Set([]byte("placeholder"), []byte{1})
		return app.InitChainer(ctx, request)
	})
	startVariant(home, db, logger)
	prepareRelease(upgrades, db, logger)
	if err := app.Load(true); err != nil {
		panic(err)
	}
	return slowApp{app, home}
}
