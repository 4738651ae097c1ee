// For tests: runs a validator's script on each transaction of a recorded block, for which no node has the state.
//
// It reads one line of JSON for each block, and answers with the script's results.
package main

import (
	"context"
	"encoding/json"
	"log"
	"math/big"
	"os"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core"
	"github.com/ethereum/go-ethereum/core/stateless"
	"github.com/ethereum/go-ethereum/core/tracing"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/core/vm"
	"github.com/ethereum/go-ethereum/eth/tracers"
	_ "github.com/ethereum/go-ethereum/eth/tracers/js"
	"github.com/ethereum/go-ethereum/params"
	"github.com/ethereum/go-ethereum/rlp"
)

type request struct {
	Script                string
	Block                 hexutil.Bytes
	State, Codes, Headers []hexutil.Bytes
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func decode[T any](encoded []byte) *T {
	value := new(T)
	return must(value, rlp.DecodeBytes(encoded, value))
}

// count starts the script anew for each transaction, as geth's API does. System calls have none.
func count(r request) (results []json.RawMessage) {
	var script *tracers.Tracer
	hooks := &tracing.Hooks{
		OnTxStart: func(env *tracing.VMContext, tx *types.Transaction, from common.Address) {
			script = must(tracers.DefaultDirectory.New(r.Script, nil, nil, params.MainnetChainConfig))
			script.OnTxStart(env, tx, from)
		},
		OnEnter: func(depth int, kind byte, from, to common.Address, input []byte, gas uint64, value *big.Int) {
			if script != nil {
				script.OnEnter(depth, kind, from, to, input, gas, value)
			}
		},
		OnExit: func(depth int, output []byte, gasUsed uint64, err error, reverted bool) {
			if script != nil {
				script.OnExit(depth, output, gasUsed, err, reverted)
			}
		},
		OnTxEnd: func(receipt *types.Receipt, err error) {
			script.OnTxEnd(receipt, err)
			results, script = append(results, must(script.GetResult())), nil
		},
	}
	parts := stateless.ExtWitness{State: r.State, Codes: r.Codes}
	for _, encoded := range r.Headers {
		parts.Headers = append(parts.Headers, decode[types.Header](encoded))
	}
	witness := new(stateless.Witness)
	must(witness, witness.FromExtWitness(&parts))
	block := decode[types.Block](r.Block)
	root, _, err := core.ExecuteStateless(context.Background(), params.MainnetChainConfig, vm.Config{Tracer: hooks}, block, witness)
	if must(root, err) != block.Root() {
		log.Fatal("the block leads to another state root")
	}
	return results
}

func main() {
	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for input.More() {
		var r request
		if err := input.Decode(&r); err != nil {
			log.Fatal(err)
		}
		must(r, output.Encode(count(r)))
	}
}
