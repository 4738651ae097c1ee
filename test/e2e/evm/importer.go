// Imports one of Ethereum's blockchain tests for each line of input, with geth's own code. The answer
// has what a geth would serve: the witness of each block, and its database.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"log"
	"os"
	"runtime/debug"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/consensus/beacon"
	"github.com/ethereum/go-ethereum/consensus/ethash"
	"github.com/ethereum/go-ethereum/core"
	"github.com/ethereum/go-ethereum/core/rawdb"
	"github.com/ethereum/go-ethereum/core/stateless"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/params"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/ethereum/go-ethereum/tests"
)

type request struct {
	Network string
	Genesis core.Genesis
	Blocks  []hexutil.Bytes
}

type imported struct {
	// The parent comes first. For a block without a known one, these are the chain's newest headers.
	Ancestors []*types.Header       `json:"ancestors"`
	Header    *types.Header         `json:"header,omitempty"`
	Witness   *stateless.ExtWitness `json:"witness,omitempty"`
	Refusal   string                `json:"refusal,omitempty"`
}

type answer struct {
	Config   *params.ChainConfig      `json:"config"`
	Blocks   []imported               `json:"blocks"`
	Database map[string]hexutil.Bytes `json:"database"`
}

func importBlock(chain *core.BlockChain, encoded []byte) (result imported) {
	block, ancestor := new(types.Block), chain.CurrentBlock()
	err := rlp.DecodeBytes(encoded, block)
	if err == nil {
		if parent := chain.GetHeaderByHash(block.ParentHash()); parent != nil {
			ancestor = parent
		}
		_, err = chain.InsertChain(types.Blocks{block})
	}
	if err != nil {
		for ; ancestor != nil; ancestor = chain.GetHeaderByHash(ancestor.ParentHash) {
			result.Ancestors = append(result.Ancestors, ancestor)
		}
		result.Refusal = err.Error()
		return result
	}
	// debug_executionWitness makes the same call.
	run, err := chain.ProcessBlock(context.Background(), ancestor.Root, block, core.ExecuteConfig{MakeWitness: true})
	check(err)
	return imported{Ancestors: []*types.Header{ancestor}, Header: block.Header(), Witness: run.Witness().ToExtWitness()}
}

func importTest(test request) answer {
	if test.Genesis.Config = tests.Forks[test.Network]; test.Genesis.Config == nil {
		check(errors.New("geth does not know the fork " + test.Network))
	}
	disk := rawdb.NewMemoryDatabase()
	archive := core.BlockChainConfig{StateScheme: rawdb.HashScheme, ArchiveMode: true, NoPrefetch: true, TxLookupLimit: -1}
	chain, err := core.NewBlockChain(disk, &test.Genesis, beacon.New(ethash.NewFaker()), &archive)
	check(err)
	defer chain.Stop()

	result := answer{Config: chain.Config(), Blocks: []imported{}, Database: map[string]hexutil.Bytes{}}
	for _, encoded := range test.Blocks {
		result.Blocks = append(result.Blocks, importBlock(chain, encoded))
	}
	entries := disk.NewIterator(nil, nil)
	defer entries.Release()
	for entries.Next() {
		if isCode, _ := rawdb.IsCodeKey(entries.Key()); isCode || len(entries.Key()) == common.HashLength {
			result.Database[hexutil.Encode(entries.Key())] = entries.Value()
		}
	}
	return result
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	// Each chain allocates large caches, and lives for milliseconds.
	debug.SetGCPercent(800)
	for input := json.NewDecoder(os.Stdin); input.More(); {
		var test request
		check(input.Decode(&test))
		check(json.NewEncoder(os.Stdout).Encode(importTest(test)))
	}
}
