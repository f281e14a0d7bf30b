package main

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"

	abci "github.com/cometbft/cometbft/abci/types"
	sdk "github.com/cosmos/cosmos-sdk/types"
)

// pausable lets a test pause the chain at an exact block. While HOME/pause-after holds a height, the validator votes
// against every later block. Its process, consensus and metrics keep running, as on a chain that has lost its quorum.
func pausable(home string) sdk.ProcessProposalHandler {
	return func(_ sdk.Context, request *abci.RequestProcessProposal) (*abci.ResponseProcessProposal, error) {
		status := abci.ResponseProcessProposal_ACCEPT
		if text, err := os.ReadFile(filepath.Join(home, "pause-after")); err == nil {
			// A file that is half written pauses too.
			last, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
			if err != nil || request.Height > last {
				status = abci.ResponseProcessProposal_REJECT
			}
		}
		return &abci.ResponseProcessProposal{Status: status}, nil
	}
}
