package main

import (
	"bytes"
	"testing"

	"github.com/consensys/gnark-crypto/ecc"
	"github.com/consensys/gnark/backend/groth16"
	cs "github.com/consensys/gnark/constraint/bn254"
	"github.com/consensys/gnark/frontend"
	"github.com/consensys/gnark/frontend/cs/r1cs"
)

type squares struct {
	Secret frontend.Variable
	Other  frontend.Variable `gnark:",public"`
}

func (c *squares) Define(api frontend.API) error {
	value := c.Secret
	for i := range 2500 {
		value = api.Add(api.Mul(value, value), i)
	}
	api.AssertIsDifferent(value, c.Other)
	return nil
}

func TestGnarkProvesWithTheKeys(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	field := ecc.BN254.ScalarField()
	system, err := frontend.Compile(field, r1cs.NewBuilder, &squares{})
	check(err)
	made, err := setup(system.(*cs.R1CS))
	check(err)
	var dump bytes.Buffer
	check(made.writeProvingKey(&dump))
	key := groth16.NewProvingKey(ecc.BN254)
	check(key.ReadDump(&dump))

	witness, _ := frontend.NewWitness(&squares{Secret: 3, Other: 4}, field)
	proof, err := groth16.Prove(system, key, witness)
	check(err)
	right, _ := witness.Public()
	check(groth16.Verify(proof, &made.verifying, right))
	wrong, _ := frontend.NewWitness(&squares{Other: 5}, field, frontend.PublicOnly())
	if groth16.Verify(proof, &made.verifying, wrong) == nil {
		t.Fatal("the proof is valid for another public input")
	}
}
