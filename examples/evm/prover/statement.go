// What the proof of a batch states, and the check that it is true.
package main

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"math/big"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
)

// header is lignum's header of a batch. Its TransactionsRoot is the hash of the batch's last EVM
// block, which commits to all transactions up to there.
type header struct {
	ParentHash, StateRoot, TransactionsRoot, Inbox common.Hash

	Number           uint64
	ProverGasUsed    uint64 `json:",string"`
	ProverPrice      uint64 `json:",string"`
	ProverFees       uint256.Int
	SignalMultiplier uint64 `json:",string"`
	Timestamp        uint64 `json:",string"`
}

func (h header) abiEncoded() []byte {
	word := func(n uint64) []byte { return uint256.NewInt(n).PaddedBytes(32) }
	return slices.Concat(
		h.ParentHash[:], word(h.Number), h.StateRoot[:], h.TransactionsRoot[:], h.Inbox[:],
		word(h.ProverGasUsed), word(h.ProverPrice), h.ProverFees.PaddedBytes(32),
		word(h.SignalMultiplier), word(h.Timestamp),
	)
}

func (h header) hash() common.Hash {
	hash := crypto.Keccak256Hash(h.abiEncoded())
	hash[0] &= 0x1f // A block hash has 253 bits.
	return hash
}

// leaf is what L1 pays for.
type leaf struct {
	BlockHash  common.Hash
	Prover     common.Address
	ProverFees uint256.Int
	ProverGas  uint64 `json:",string"`
}

func (l leaf) packed() []byte {
	gas := binary.BigEndian.AppendUint64(nil, l.ProverGas)
	return slices.Concat(l.BlockHash[:], l.Prover[:], l.ProverFees.PaddedBytes(12), gas)
}

type statement struct {
	From, To, Work common.Hash
	Leaves         []leaf
}

// checkShape checks that the statement is about one batch, and agrees with its own leaf.
func (s statement) checkShape() error {
	if len(s.Leaves) != 1 {
		return fmt.Errorf("the statement has %d leaves, but this prover does not merge", len(s.Leaves))
	}
	work := sha256.Sum256(s.Leaves[0].packed())
	return errors.Join(
		expect("the statement's last hash", s.To, s.Leaves[0].BlockHash),
		expect("the statement's work", s.Work, common.BytesToHash(work[:31])),
	)
}

// checkBatch checks the whole statement, from the witness alone.
func checkBatch(rules chainRules, s statement, w witness) error {
	if err := s.checkShape(); err != nil {
		return err
	}
	blocks, err := w.blocks()
	if err != nil {
		return err
	}
	parts, err := readParts(w.Parts)
	if err != nil {
		return err
	}
	parent, batch, paid := w.Parent, w.Header, s.Leaves[0]
	hash, root, gas := parent.TransactionsRoot, parent.StateRoot, uint64(0)
	// The blocks after a refused one run too, so that one answer names what all of them lack.
	var refusal error
	for _, block := range blocks {
		if err := block.execute(rules, parts, hash, root); err != nil && refusal == nil {
			refusal = fmt.Errorf("EVM block %d: %w", block.Number(), err)
		}
		hash, root, gas = block.Hash(), block.Root(), gas+block.GasUsed()
	}
	if refusal != nil {
		return parts.explain(refusal)
	}
	fees := new(big.Int).Mul(new(big.Int).SetUint64(gas), new(big.Int).SetUint64(batch.ProverPrice))
	return errors.Join(
		expect("the statement's first hash", s.From, parent.hash()),
		expect("the statement's last hash", s.To, batch.hash()),
		expect("the statement's prover gas", paid.ProverGas, gas),
		expect("the statement's prover fees", paid.ProverFees.Dec(), fees.String()),
		expect("the header's parentHash", batch.ParentHash, parent.hash()),
		expect("the header's number", batch.Number, parent.Number+1),
		expect("the header's stateRoot", batch.StateRoot, root),
		expect("the header's transactionsRoot", batch.TransactionsRoot, hash),
		expect("the header's inbox", batch.Inbox, parent.Inbox),
		expect("the header's proverGasUsed", batch.ProverGasUsed, gas),
		expect("the header's proverFees", batch.ProverFees.Dec(), fees.String()),
	)
}

func expect[T comparable](what string, stated, right T) error {
	if stated == right {
		return nil
	}
	return fmt.Errorf("%s must be %v, not %v", what, right, stated)
}
