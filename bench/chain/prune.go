// Deletes all but the newest two blocks of a stopped CometBFT node, whose home is the argument.
// An application would ask for that, but the key-value store has no such setting.
package main

import (
	"os"

	"github.com/cometbft/cometbft/config"
	"github.com/cometbft/cometbft/state"
	"github.com/cometbft/cometbft/store"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	node := config.DefaultConfig().SetRoot(os.Args[1])
	blocks := store.NewBlockStore(must(config.DefaultDBProvider(&config.DBContext{ID: "blockstore", Config: node})))
	defer blocks.Close()
	states := state.NewStore(must(config.DefaultDBProvider(&config.DBContext{ID: "state", Config: node})), state.StoreOptions{})
	defer states.Close()
	if _, _, err := blocks.PruneBlocks(blocks.Height()-1, must(states.Load())); err != nil {
		panic(err)
	}
}
