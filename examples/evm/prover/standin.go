// The stand-in for a zkVM. Its "proof" is a hash of the statement, which anyone can compute without
// executing anything. A zkVM replaces this file and keys/StandInVerifier.sol.
package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"

	"github.com/ethereum/go-ethereum/crypto"
)

// part is a statement with the path of its proof.
type part struct {
	Statement statement
	Proof     string
}

func seal(s statement) []byte {
	return crypto.Keccak256(s.From[:], s.Leaves[0].packed())
}

// prove is where a zkVM would run checkBatch, and prove that it did.
func prove(rules chainRules, s statement, w witness) ([]byte, error) {
	if err := checkBatch(rules, s, w); err != nil {
		return nil, fmt.Errorf("the witness of batch %d is refused: %w", w.Header.Number, err)
	}
	return seal(s), nil
}

// verify returns the proof's bytes if the contract accepts them.
func verify(p part) ([]byte, error) {
	if err := p.Statement.checkShape(); err != nil {
		return nil, err
	}
	proof, err := os.ReadFile(p.Proof)
	if err == nil && !bytes.Equal(proof, seal(p.Statement)) {
		return nil, errors.New("the proof is not the hash of its statement")
	}
	return proof, err
}

// encode makes L1's proof: the proofs of the batches, then the headers up to the checkpoint.
func encode(parts []part, ancestry []header) ([]byte, error) {
	var encoded []byte
	for _, p := range parts {
		proof, err := verify(p)
		if err != nil {
			return nil, err
		}
		encoded = append(encoded, proof...)
	}
	for _, h := range ancestry {
		encoded = append(encoded, h.abiEncoded()...)
	}
	return encoded, nil
}
