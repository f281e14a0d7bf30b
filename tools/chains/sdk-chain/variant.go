package main

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"time"

	"cosmossdk.io/log/v2"
	abci "github.com/cometbft/cometbft/abci/types"
	cometconfig "github.com/cometbft/cometbft/config"
	dbm "github.com/cosmos/cosmos-db"
	servertypes "github.com/cosmos/cosmos-sdk/server/types"
	"github.com/cosmos/cosmos-sdk/version"
)

// variant makes another release of a binary without linking it again. It is a last line of JSON, in BINARY.variant or
// appended to the binary itself.
var variant struct {
	Version, Plans, Trait string
	// Schema is the format of the data. A release converts older data and refuses newer.
	Schema byte
}

func readVariant() {
	path, _ := os.Executable()
	for _, file := range []string{path + ".variant", "/proc/self/exe"} {
		if json.Unmarshal(lastLine(file), &variant) == nil {
			version.Version, plans = variant.Version, variant.Plans
			return
		}
	}
}

func lastLine(path string) []byte {
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer file.Close()
	_, _ = file.Seek(-512, io.SeekEnd) // a shorter file is read whole
	tail, _ := io.ReadAll(file)
	return tail[bytes.LastIndexByte(tail, '\n')+1:]
}

func configureVariant(config *cometconfig.Config) {
	switch variant.Trait {
	case "loses-key":
		// CometBFT generates a key where it finds none, and resets the signing state that goes with it.
		config.PrivValidatorKey = "config/other_key.json"
	case "refuses-peers":
		config.P2P.MaxNumInboundPeers = 0
	}
}

func startVariant(home string, db dbm.DB, logger log.Logger) {
	convertData(db)
	crash := func() { panic("this release crashes") }
	switch variant.Trait {
	case "slow-to-start":
		for percent := 0; percent < 100; percent += 4 {
			logger.Info("loading", "percent", percent)
			time.Sleep(time.Second)
		}
	case "crashes-at-once":
		crash()
	case "crashes-later":
		time.AfterFunc(40*time.Second, crash)
	case "crashes-once":
		// Only the first start can create it.
		if os.Mkdir(filepath.Join(home, "config", "crashed-"+variant.Version), 0o700) == nil {
			time.AfterFunc(time.Second, crash)
		}
	}
}

func convertData(db dbm.DB) {
	key := []byte("forkd/schema")
	stored, err := db.Get(key)
	if len(stored) > 0 && stored[0] > variant.Schema {
		panic("a newer release has converted the database")
	}
	if err == nil && variant.Schema > 0 {
		err = db.SetSync(key, []byte{variant.Schema})
	}
	if err != nil {
		panic(err)
	}
}

// slowApp delays blocks for the variants that do so. The delays are meant for a block every two or three seconds.
type slowApp struct {
	servertypes.Application
	home string
}

func (app slowApp) FinalizeBlock(request *abci.RequestFinalizeBlock) (*abci.ResponseFinalizeBlock, error) {
	if variant.Trait == "lags" {
		time.Sleep(4 * time.Second)
	}
	if variant.Trait == "misses-blocks" && request.Height%10 == 0 && app.hasSigned() {
		time.Sleep(12 * time.Second)
	}
	return app.Application.FinalizeBlock(request)
}

func (app slowApp) hasSigned() bool {
	state, _ := os.ReadFile(filepath.Join(app.home, "data", "priv_validator_state.json"))
	return bytes.Contains(state, []byte("signature"))
}
