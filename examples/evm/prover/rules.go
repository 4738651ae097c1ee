// The rules that the command's arguments choose.
package main

import (
	"errors"
	"log"

	"github.com/ethereum/go-ethereum/params"
)

var chains = map[string]*params.ChainConfig{
	"dev":     params.AllDevChainProtocolChanges,
	"mainnet": params.MainnetChainConfig,
	// The newest rules that SP1's program `evm` knows.
	"dev-amsterdam": withoutBogota(*params.AllDevChainProtocolChanges),
}

func withoutBogota(config params.ChainConfig) *params.ChainConfig {
	config.BogotaTime = nil
	return &config
}

type chainRules struct {
	*params.ChainConfig
	// A withdrawal credits any account, and only Ethereum's beacon chain would check it.
	allowWithdrawals bool
}

func parseRules(args []string) (chainRules, error) {
	usage := errors.New("usage: prover dev|dev-amsterdam|mainnet --withdrawals=refuse|--withdrawals=allow. " +
		"The manifest's command must state the rollup's rule, because withdrawals create ether")
	if len(args) != 2 || chains[args[0]] == nil {
		return chainRules{}, usage
	}
	rules := chainRules{ChainConfig: chains[args[0]], allowWithdrawals: args[1] == "--withdrawals=allow"}
	if !rules.allowWithdrawals && args[1] != "--withdrawals=refuse" {
		return chainRules{}, usage
	}
	if rules.allowWithdrawals {
		log.Print("warning: validators can create ether, unless the manifest's command has --withdrawals=refuse")
	}
	return rules, nil
}
