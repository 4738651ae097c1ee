// Finds what a witness lacks, so that the node can fetch it.
package main

import (
	"fmt"
	"os"
	"strings"
	"sync"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/ethdb"
)

// A line to the node has at most 1 MiB. The next answer names the rest.
const mostHashes = 10_000

// extraParts has the trie nodes, contracts and headers that the node has fetched for a batch, and
// the hashes of those that execution has looked for in vain.
type extraParts struct {
	known   map[common.Hash][]byte
	missing sync.Map // geth hashes storage tries in parallel.
}

func readParts(path string) (*extraParts, error) {
	parts := &extraParts{known: map[common.Hash][]byte{}}
	if path == "" {
		return parts, nil
	}
	file, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	for line := range strings.FieldsSeq(string(file)) {
		part, err := hexutil.Decode(line)
		if err != nil {
			return nil, err
		}
		parts.known[crypto.Keccak256Hash(part)] = part
	}
	return parts, nil
}

func (p *extraParts) get(hash common.Hash) ([]byte, error) {
	if part, ok := p.known[hash]; ok {
		return part, nil
	}
	p.missing.Store(hash, true)
	return nil, fmt.Errorf("the witness lacks %v", hash)
}

// incomplete is a refusal that may not hold once the node has fetched these parts.
type incomplete struct {
	error
	hashes []common.Hash
}

// explain adds the missing parts to a refusal, if there are any.
func (p *extraParts) explain(refusal error) error {
	var hashes []common.Hash
	p.missing.Range(func(hash, _ any) bool {
		hashes = append(hashes, hash.(common.Hash))
		return len(hashes) < mostHashes
	})
	if hashes == nil {
		return refusal
	}
	return incomplete{refusal, hashes}
}

// completedDB is a witness's database with the extra parts behind it.
type completedDB struct {
	ethdb.Database
	parts *extraParts
}

// Get relies on geth's asking for a trie node by its bare hash, and at last for code, too.
func (db completedDB) Get(key []byte) ([]byte, error) {
	value, err := db.Database.Get(key)
	if err != nil && len(key) == common.HashLength {
		return db.parts.get(common.Hash(key))
	}
	return value, err
}
