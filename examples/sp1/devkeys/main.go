// Command devkeys makes Groth16 keys for SP1's circuit, for development chains only: the process
// that makes them knows their secret.
//
// SP1's official keys come from a ceremony, and are a download of several gigabytes. These keys
// have the same format, so SP1's own prover and contract use them unchanged.
package main

// SP1's circuit links to two functions in Rust. Only a prover calls them.

/*
#include <stdlib.h>
unsigned koalabearinv(unsigned a) { abort(); }
unsigned koalabearextinv(unsigned a, unsigned b, unsigned c, unsigned d, unsigned i) { abort(); }
*/
import "C"

import (
	"bufio"
	"encoding/json"
	"errors"
	"io"
	"log"
	"os"
	"runtime/debug"
	"strings"

	"github.com/consensys/gnark-crypto/ecc"
	cs "github.com/consensys/gnark/constraint/bn254"
	"github.com/consensys/gnark/frontend"
	"github.com/consensys/gnark/frontend/cs/r1cs"
	"github.com/succinctlabs/sp1-recursion-gnark/sp1"
)

func main() {
	// Each step is a process of its own, because each needs more than 10 GiB.
	steps := map[string]func() error{"compile": compile, "setup": makeKeys}
	if len(os.Args) != 3 || steps[os.Args[1]] == nil {
		log.Fatal("usage: devkeys compile|setup FOLDER")
	}
	if err := os.Chdir(os.Args[2]); err != nil {
		log.Fatal(err)
	}
	debug.SetMemoryLimit(13 << 30)
	if err := steps[os.Args[1]](); err != nil {
		log.Fatal(err)
	}
}

func compile() error {
	os.Setenv("CONSTRAINTS_JSON", "constraints.json")
	os.Setenv("GROTH16", "1")
	text, err := os.ReadFile("groth16_witness.json")
	if err != nil {
		return err
	}
	var shape sp1.WitnessInput
	if err := json.Unmarshal(text, &shape); err != nil {
		return err
	}
	circuit := sp1.NewCircuit(shape)
	system, err := frontend.Compile(ecc.BN254.ScalarField(), r1cs.NewBuilder, &circuit)
	if err != nil {
		return err
	}
	return create("groth16_circuit.bin", contentOf(system))
}

func makeKeys() error {
	file, err := os.Open("groth16_circuit.bin")
	if err != nil {
		return err
	}
	defer file.Close()
	system := new(cs.R1CS)
	if _, err := system.ReadFrom(bufio.NewReader(file)); err != nil {
		return err
	}
	keys, err := setup(system)
	if err != nil {
		return err
	}
	var contract strings.Builder
	if err := keys.verifying.ExportSolidity(&contract); err != nil {
		return err
	}
	// These are the names by which SP1's contract knows gnark's.
	names := strings.NewReplacer(
		"contract Verifier {", "contract Groth16Verifier {",
		"function verifyProof(", "function Verify(",
	)
	if err := errors.Join(
		create("Groth16Verifier.sol", contentOf(strings.NewReader(names.Replace(contract.String())))),
		create("groth16_vk.bin", contentOf(&keys.verifying)),
	); err != nil {
		return err
	}
	return create("groth16_pk.bin", keys.writeProvingKey)
}

func contentOf(value io.WriterTo) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := value.WriteTo(w)
		return err
	}
}

// create gives a file its name only when it is whole, so that an interrupted build can go on.
func create(name string, write func(io.Writer) error) error {
	file, err := os.Create(name + ".part")
	if err != nil {
		return err
	}
	buffered := bufio.NewWriterSize(file, 1<<20)
	if err := errors.Join(write(buffered), buffered.Flush(), file.Close()); err != nil {
		return err
	}
	return os.Rename(file.Name(), name)
}
