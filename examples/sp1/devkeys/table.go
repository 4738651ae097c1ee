package main

// Multiplies a group's generator by millions of scalars.

import (
	"encoding/binary"
	"io"
	"math/big"
	"sync"
	"unsafe"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fp"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

// field is the arithmetic of the coordinates of G1 and of G2.
type field[F any] interface {
	*F
	Sub(*F, *F) *F
	Mul(*F, *F) *F
	Inverse(*F) *F
	SetOne() *F
}

// point has the same layout in memory as gnark's affine points, and so as its dump.
type point[F any] struct{ X, Y F }

// table has a row for each 16 bits of a scalar, so a product is the sum of 16 entries.
//
// Each row is shifted by a random point, and the shifts cancel out. So no sum meets infinity or
// a doubling, and one formula does for all additions.
type table[F any, P field[F]] [16][]point[F]

func g1Table() *table[fp.Element, *fp.Element] {
	return newTable[fp.Element](func(s fr.Element) point[fp.Element] { return point[fp.Element](inG1(s)) })
}

func g2Table() *table[bn254.E2, *bn254.E2] {
	return newTable[bn254.E2](func(s fr.Element) point[bn254.E2] { return point[bn254.E2](inG2(s)) })
}

func newTable[F any, P field[F]](multiple func(fr.Element) point[F]) *table[F, P] {
	var shifts [16]fr.Element
	for row := range 15 {
		shifts[15].Sub(&shifts[15], shifts[row].MustSetRandom())
	}
	made := new(table[F, P])
	for row := range made {
		entries := []point[F]{multiple(shifts[row])}
		for bit := range 16 {
			var weight fr.Element
			step := multiple(*weight.SetBigInt(new(big.Int).Lsh(big.NewInt(1), uint(16*row+bit))))
			entries = append(entries, entries...)
			addAll[F, P](entries[len(entries)/2:], func(int) *point[F] { return &step })
		}
		made[row] = entries
	}
	return made
}

// addAll adds a point to each sum. All additions share one inversion, by Montgomery's trick.
func addAll[F any, P field[F]](sums []point[F], addend func(int) *point[F]) {
	type pending struct {
		other        point[F]
		run, earlier F
	}
	each := make([]pending, len(sums))
	var product, slope, x F
	P(&product).SetOne()
	for i := range each {
		each[i].other = *addend(i)
	}
	for i := range each {
		each[i].earlier = product
		P(&product).Mul(&product, P(&each[i].run).Sub(&each[i].other.X, &sums[i].X))
	}
	P(&product).Inverse(&product)
	for i := len(sums) - 1; i >= 0; i-- {
		p, q := &sums[i], &each[i].other
		P(&x).Mul(&product, &each[i].earlier)
		P(&product).Mul(&product, &each[i].run)
		P(&slope).Mul(P(&slope).Sub(&q.Y, &p.Y), &x)
		P(&x).Sub(P(&x).Sub(P(&x).Mul(&slope, &slope), &p.X), &q.X)
		P(&p.Y).Sub(P(&p.X).Mul(P(&p.X).Sub(&p.X, &x), &slope), &p.Y)
		p.X = x
	}
}

func (t *table[F, P]) multiply(scalars []fr.Element, products []point[F]) {
	digits := make([][4]uint64, len(scalars))
	entry := func(i, row int) *point[F] { return &t[row][uint16(digits[i][row/4]>>(row%4*16))] }
	for i := range scalars {
		// The product of zero is infinity, which would spoil the shared inversion.
		if digits[i] = scalars[i].Bits(); scalars[i].IsZero() {
			digits[i][0] = 1
		}
		products[i] = *entry(i, 0)
	}
	for row := 1; row < len(t); row++ {
		addAll[F, P](products, func(i int) *point[F] { return entry(i, row) })
	}
	for i := range scalars {
		if scalars[i].IsZero() {
			products[i] = point[F]{}
		}
	}
}

// write writes the products as a list of gnark's dump.
func (t *table[F, P]) write(w io.Writer, scalars []fr.Element) error {
	const batch, chunk = 1 << 10, 1 << 17
	err := binary.Write(w, binary.LittleEndian, uint64(len(scalars)))
	for ; err == nil && len(scalars) > 0; scalars = scalars[min(chunk, len(scalars)):] {
		products := make([]point[F], min(chunk, len(scalars)))
		var batches sync.WaitGroup
		for from := 0; from < len(products); from += batch {
			to := min(from+batch, len(products))
			batches.Go(func() { t.multiply(scalars[from:to], products[from:to]) })
		}
		batches.Wait()
		size := len(products) * int(unsafe.Sizeof(products[0]))
		_, err = w.Write(unsafe.Slice((*byte)(unsafe.Pointer(&products[0])), size))
	}
	return err
}
