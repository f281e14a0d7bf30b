// Command forkd is a Cosmos SDK chain for tests. It has the modules for upgrade proposals and for jailing, and no others.
//
// Releases differ only in the variables of release.go, which are set with -ldflags, so the sources are compiled once.
// Drills need many more releases, which they describe as in variant.go.
package main

import (
	"fmt"
	"os"
	"path/filepath"

	"cosmossdk.io/depinject"
	"cosmossdk.io/log/v2"
	cometconfig "github.com/cometbft/cometbft/config"
	"github.com/cosmos/cosmos-sdk/client"
	"github.com/cosmos/cosmos-sdk/client/flags"
	"github.com/cosmos/cosmos-sdk/client/keys"
	"github.com/cosmos/cosmos-sdk/client/tx"
	"github.com/cosmos/cosmos-sdk/codec"
	codectypes "github.com/cosmos/cosmos-sdk/codec/types"
	"github.com/cosmos/cosmos-sdk/server"
	servercmd "github.com/cosmos/cosmos-sdk/server/cmd"
	sdk "github.com/cosmos/cosmos-sdk/types"
	"github.com/cosmos/cosmos-sdk/types/module"
	authtypes "github.com/cosmos/cosmos-sdk/x/auth/types"
	"github.com/cosmos/cosmos-sdk/x/genutil"
	genutilcli "github.com/cosmos/cosmos-sdk/x/genutil/client/cli"
	genutiltypes "github.com/cosmos/cosmos-sdk/x/genutil/types"
	govcli "github.com/cosmos/cosmos-sdk/x/gov/client/cli"
	slashingtypes "github.com/cosmos/cosmos-sdk/x/slashing/types"
	stakingcli "github.com/cosmos/cosmos-sdk/x/staking/client/cli"
	"github.com/spf13/cobra"
)

func main() {
	readVariant()
	if err := run(filepath.Join(os.Getenv("HOME"), ".forkd")); err != nil {
		fmt.Fprintln(os.Stderr, "forkd:", err)
		os.Exit(1)
	}
}

func run(defaultHome string) error {
	clientCtx, basics, err := newClient(defaultHome)
	if err != nil {
		return err
	}
	root := &cobra.Command{Use: "forkd", SilenceUsage: true, SilenceErrors: true}
	root.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error {
		cmd.SetOut(os.Stdout)
		if err := client.SetCmdClientContextHandler(clientCtx.WithCmdContext(cmd.Context()), cmd); err != nil {
			return err
		}
		err := server.InterceptConfigsPreRunHandler(cmd, "", nil, cometconfig.DefaultConfig())
		configureVariant(server.GetServerContextFromCmd(cmd).Config)
		return err
	}
	server.AddCommands(root, defaultHome, newApp, nil, func(*cobra.Command) {})
	addresses := clientCtx.TxConfig.SigningContext()
	root.AddCommand(
		genutilcli.InitCmd(basics, defaultHome),
		genutilcli.Commands(clientCtx.TxConfig, basics, defaultHome),
		govcli.NewTxCmd(nil),
		stakingcli.NewTxCmd(addresses.ValidatorAddressCodec(), addresses.AddressCodec()),
		unjailCommand(),
		keys.Commands(),
	)
	return servercmd.Execute(root, "FORKD", defaultHome)
}

// unjailCommand exists because x/slashing offers its commands only through autocli, which is a large dependency.
func unjailCommand() *cobra.Command {
	command := &cobra.Command{Use: "unjail", RunE: func(cmd *cobra.Command, _ []string) error {
		clientCtx, err := client.GetClientTxContext(cmd)
		if err != nil {
			return err
		}
		message := slashingtypes.NewMsgUnjail(sdk.ValAddress(clientCtx.GetFromAddress()).String())
		return tx.GenerateOrBroadcastTxCLI(clientCtx, cmd.Flags(), message)
	}}
	flags.AddTxFlagsToCmd(command)
	return command
}

// newClient builds what the commands need to encode a genesis file and to sign transactions.
func newClient(home string) (client.Context, module.BasicManager, error) {
	var (
		basics     module.BasicManager
		encoding   codec.Codec
		interfaces codectypes.InterfaceRegistry
		txConfig   client.TxConfig
	)
	// Without a validator for its messages, genutil cannot collect the genesis transactions.
	overrides := map[string]module.AppModuleBasic{
		genutiltypes.ModuleName: genutil.NewAppModuleBasic(genutiltypes.DefaultMessageValidator),
	}
	config := depinject.Configs(appConfig, depinject.Supply(log.NewNopLogger(), overrides))
	if err := depinject.Inject(config, &basics, &encoding, &interfaces, &txConfig); err != nil {
		return client.Context{}, nil, err
	}
	clientCtx := client.Context{}.
		WithHomeDir(home).
		WithViper("").
		WithInput(os.Stdin).
		WithCodec(encoding).
		WithInterfaceRegistry(interfaces).
		WithTxConfig(txConfig).
		WithAccountRetriever(authtypes.AccountRetriever{})
	return clientCtx, basics, nil
}
