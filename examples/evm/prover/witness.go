// Reads the EVM blocks of a batch from its witness file.
package main

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"os"

	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/stateless"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/rlp"
)

type witness struct {
	Parent, Header header
	// Data names the file's format: "geth" or "zisk".
	Data any
	File string
	// Parts is the file of what the node has fetched. Without it, the node cannot fetch anything.
	Parts string
}

func (w witness) blocks() ([]*evmBlock, error) {
	batch, _ := w.Data.(map[string]any)
	isGeth := batch["source"] == "evm" || w.Data == "geth"
	if w.File == "" || !isGeth && w.Data != "zisk" {
		return nil, errors.New(`it needs a file, from the source "evm" or with "zisk" as its data`)
	}
	file, err := os.ReadFile(w.File)
	if err != nil {
		return nil, err
	}
	if isGeth {
		return readGeth(file)
	}
	block, err := readZisk(file)
	return []*evmBlock{block}, err
}

func newBlock(encoded []byte, parts *stateless.ExtWitness) (*evmBlock, error) {
	b := &evmBlock{Block: new(types.Block)}
	if err := rlp.DecodeBytes(encoded, b.Block); err != nil {
		return nil, err
	}
	return b, b.witness.FromExtWitness(parts)
}

// anyHeader is a header as geth sends it, which is an object, or as other clients do, in RLP.
type anyHeader struct{ types.Header }

func (h *anyHeader) UnmarshalJSON(text []byte) error {
	var encoded hexutil.Bytes
	if encoded.UnmarshalJSON(text) == nil {
		return rlp.DecodeBytes(encoded, &h.Header)
	}
	return h.Header.UnmarshalJSON(text)
}

// readGeth reads the witness file of the source "evm": a client's answers for each block, in JSON.
func readGeth(file []byte) ([]*evmBlock, error) {
	var answers []struct {
		Block   hexutil.Bytes
		Witness struct {
			Headers      []anyHeader
			Codes, State []hexutil.Bytes
		}
	}
	if err := json.Unmarshal(file, &answers); err != nil {
		return nil, err
	}
	var blocks []*evmBlock
	for _, each := range answers {
		parts := stateless.ExtWitness{Codes: each.Witness.Codes, State: each.Witness.State}
		for _, h := range each.Witness.Headers {
			parts.Headers = append(parts.Headers, &h.Header)
		}
		block, err := newBlock(each.Block, &parts)
		if err != nil {
			return nil, err
		}
		blocks = append(blocks, block)
	}
	return blocks, nil
}

// readZisk reads an input of zisk-eth-client's stateless validator. It has two sections in bincode.
// The first begins with the block. The second has four lists: trie nodes, contracts, the keys behind
// the trie's paths, and headers.
func readZisk(file []byte) (*evmBlock, error) {
	r := &reader{rest: file}
	first, second := r.section(), r.section()
	block := first.bytes()
	parts := stateless.ExtWitness{State: second.list(), Codes: second.list(), Keys: second.list()}
	headers := second.list()
	if r.short || first.short || second.short {
		return nil, errors.New("the file is cut short, or has another format")
	}
	for _, encoded := range headers {
		h := new(types.Header)
		if err := rlp.DecodeBytes(encoded, h); err != nil {
			return nil, fmt.Errorf("a header is damaged: %w", err)
		}
		parts.Headers = append(parts.Headers, h)
	}
	return newBlock(block, &parts)
}

// reader reads bincode. After the end of its bytes it is short, and returns empty values.
type reader struct {
	rest  []byte
	short bool
}

func (r *reader) take(n uint64) (taken []byte) {
	if r.short = r.short || n > uint64(len(r.rest)); !r.short {
		taken, r.rest = r.rest[:n], r.rest[n:]
	}
	return taken
}

func (r *reader) number(width uint64) uint64 {
	var word [8]byte
	copy(word[:], r.take(width))
	return binary.LittleEndian.Uint64(word[:])
}

// section reads bytes that follow their length and are padded to a multiple of 8.
func (r *reader) section() *reader {
	length := r.number(8)
	section := &reader{rest: r.take(length)}
	r.take(-length % 8)
	return section
}

func (r *reader) length() uint64 {
	if tag := r.number(1); tag < 251 {
		return tag
	} else {
		return r.number(1 << (tag - 250))
	}
}

func (r *reader) bytes() []byte { return r.take(r.length()) }

func (r *reader) list() (items []hexutil.Bytes) {
	for n := r.length(); n > 0 && !r.short; n-- {
		items = append(items, r.bytes())
	}
	return items
}
