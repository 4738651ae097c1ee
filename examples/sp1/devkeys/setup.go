package main

// Groth16's setup. gnark's own holds all 76 million points of SP1's key in memory, which takes
// about 20 GiB and two hours of CPU. This one keeps only their scalars, and streams the points.

import (
	"bytes"
	"errors"
	"io"
	"math/big"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr/fft"
	groth16 "github.com/consensys/gnark/backend/groth16/bn254"
	"github.com/consensys/gnark/constraint"
	cs "github.com/consensys/gnark/constraint/bn254"
)

type keys struct {
	verifying groth16.VerifyingKey
	// head is the proving key without its long lists of points.
	head groth16.ProvingKey
	// The scalars of those lists, by gnark's names.
	a, b, z, k []fr.Element
}

func setup(system *cs.R1CS) (*keys, error) {
	if len(system.CommitmentInfo.CommitmentIndexes()) != 0 {
		return nil, errors.New("the circuit has commitments, which this setup does not support")
	}
	var tau, alpha, beta, gamma, delta fr.Element
	for _, secret := range []*fr.Element{&tau, &alpha, &beta, &gamma, &delta} {
		secret.MustSetRandom()
	}
	made := new(keys)
	pk, vk := &made.head, &made.verifying
	pk.Domain = *fft.NewDomain(uint64(system.GetNbConstraints()))
	public := system.GetNbPublicVariables()
	a, b, k := wirePolynomialsAt(system, lagrangeAt(&pk.Domain, tau))

	// k becomes (β·a + α·b + c) / γ for a public wire, and the same over δ for a private one.
	overGamma, overDelta := inverse(gamma), inverse(delta)
	for wire := range k {
		factor := overDelta
		if wire < public {
			factor = overGamma
		}
		k[wire] = times(plus(k[wire], plus(times(beta, a[wire]), times(alpha, b[wire]))), factor)
	}
	made.k = k[public:]
	made.a, pk.InfinityA, pk.NbInfinityA = withoutZeros(a)
	made.b, pk.InfinityB, pk.NbInfinityB = withoutZeros(b)
	made.z = powers(times(vanishingAt(&pk.Domain, tau), overDelta), tau, pk.Domain.Cardinality)
	fft.BitReverse(made.z)
	made.z = made.z[:len(made.z)-1]

	pk.G1.Alpha, pk.G1.Beta, pk.G1.Delta = inG1(alpha), inG1(beta), inG1(delta)
	pk.G2.Beta, pk.G2.Delta = inG2(beta), inG2(delta)
	vk.G1.Alpha, vk.G1.Beta, vk.G1.Delta = pk.G1.Alpha, pk.G1.Beta, pk.G1.Delta
	vk.G2.Beta, vk.G2.Delta, vk.G2.Gamma = pk.G2.Beta, pk.G2.Delta, inG2(gamma)
	for _, scalar := range k[:public] {
		vk.G1.K = append(vk.G1.K, inG1(scalar))
	}
	return made, vk.Precompute()
}

// writeProvingKey writes what gnark's WriteDump would. A dump ends with five lists, each after its
// length in eight bytes. So the dump of the head, whose lists are empty, has 40 bytes too many.
func (k *keys) writeProvingKey(w io.Writer) error {
	var head bytes.Buffer
	if err := k.head.WriteDump(&head); err != nil {
		return err
	}
	if _, err := w.Write(head.Bytes()[:head.Len()-40]); err != nil {
		return err
	}
	g1, g2 := g1Table(), g2Table()
	return errors.Join(
		g1.write(w, k.a), g1.write(w, k.b), g1.write(w, k.z), g1.write(w, k.k), g2.write(w, k.b),
	)
}

// wirePolynomialsAt evaluates each wire's polynomials for the left side, right side and output.
func wirePolynomialsAt(system *cs.R1CS, lagrange []fr.Element) (a, b, c []fr.Element) {
	internal, secret, public := system.GetNbVariables()
	wires := internal + secret + public
	a, b, c = make([]fr.Element, wires), make([]fr.Element, wires), make([]fr.Element, wires)
	add := func(sums []fr.Element, side constraint.LinearExpression, weight fr.Element) {
		for _, term := range side {
			sum := &sums[term.WireID()]
			*sum = plus(*sum, times(system.Coefficients[term.CoeffID()], weight))
		}
	}
	rows := system.GetR1CIterator()
	for i, row := 0, rows.Next(); row != nil; i, row = i+1, rows.Next() {
		add(a, row.L, lagrange[i])
		add(b, row.R, lagrange[i])
		add(c, row.O, lagrange[i])
	}
	return a, b, c
}

// lagrangeAt returns ωⁱ·(τⁿ − 1) / (n·(τ − ωⁱ)) for each row i.
func lagrangeAt(domain *fft.Domain, tau fr.Element) []fr.Element {
	values := powers(fr.One(), domain.Generator, domain.Cardinality)
	for i := range values {
		values[i].Sub(&tau, &values[i])
	}
	values = fr.BatchInvert(values)
	numerator := times(vanishingAt(domain, tau), domain.CardinalityInv)
	for i := range values {
		values[i], numerator = times(values[i], numerator), times(numerator, domain.Generator)
	}
	return values
}

func vanishingAt(domain *fft.Domain, tau fr.Element) fr.Element {
	one := fr.One()
	tau.Exp(tau, new(big.Int).SetUint64(domain.Cardinality))
	return *tau.Sub(&tau, &one)
}

func powers(first, ratio fr.Element, count uint64) []fr.Element {
	values := make([]fr.Element, count)
	for i := range values {
		values[i], first = first, times(first, ratio)
	}
	return values
}

// withoutZeros drops the scalars whose points would be infinity, and says which they were.
func withoutZeros(scalars []fr.Element) (kept []fr.Element, dropped []bool, count uint64) {
	kept, dropped = scalars[:0], make([]bool, len(scalars))
	for i, scalar := range scalars {
		if dropped[i] = scalar.IsZero(); !dropped[i] {
			kept = append(kept, scalar)
		}
	}
	return kept, dropped, uint64(len(scalars) - len(kept))
}

func plus(x, y fr.Element) fr.Element  { return *x.Add(&x, &y) }
func times(x, y fr.Element) fr.Element { return *x.Mul(&x, &y) }
func inverse(x fr.Element) fr.Element  { return *x.Inverse(&x) }

func inG1(scalar fr.Element) (p bn254.G1Affine) {
	return *p.ScalarMultiplicationBase(scalar.BigInt(new(big.Int)))
}

func inG2(scalar fr.Element) (p bn254.G2Affine) {
	return *p.ScalarMultiplicationBase(scalar.BigInt(new(big.Int)))
}
