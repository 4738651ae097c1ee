/**
 * Calls of every precompile of Osaka. A call that is `true` has a result in geth, and one that is `false` fails or
 * returns nothing.
 */
import { bls12_381 as bls } from "@noble/curves/bls12-381.js"
import { bn254 } from "@noble/curves/bn254.js"
import { p256 } from "@noble/curves/nist.js"
import { secp256k1 } from "@noble/curves/secp256k1.js"
import { concat, hexToBytes, maxUint256, pad, sha256, slice, toHex } from "viem"

const words = (...numbers) => concat(numbers.map((number) => toHex(BigInt(number), { size: 32 })))
const bytes = (length, byte = "a7") => `0x${byte.repeat(length)}`
const message = sha256("0x01")
const secret = hexToBytes(sha256("0x02"))

const recovery = () => {
  const { n, p } = secp256k1.Point.CURVE()
  const signed = secp256k1.sign(hexToBytes(message), secret, { prehash: false, format: "recovered" })
  const { r, recovery: odd, s } = secp256k1.Signature.fromBytes(signed, "recovered")
  const { x } = secp256k1.Point.BASE.toAffine()
  return [
    [true, words(message, 27 + odd, r, s)],
    [true, words(message, 28 - odd, r, n - s)],
    [true, words(0, 27, r, s)],
    [true, words(maxUint256, 28, r, 1)],
    // Both terms of the key are the same point, and then opposite ones.
    [true, words(n - 5n, 27, x, 5)],
    [false, words(5, 27, x, 5)],
    ...[[29, r, s], [27, 5, s], [27, 0, s], [27, r, 0], [27, n, s], [27, r, n], [27, p + 1n, s]].map((
      rest
    ) => [false, words(message, ...rest)])
  ]
}

const p256Calls = () => {
  const { n, p } = p256.Point.CURVE()
  const signed = (hash, key) => {
    const { r, s } = p256.Signature.fromBytes(
      p256.sign(hexToBytes(words(hash)), hexToBytes(words(key)), { prehash: false })
    )
    return { hash, r, s, ...p256.Point.BASE.multiply(key).toAffine() }
  }
  const call = (hasResult, { hash, r, s, x, y }) => [hasResult, words(hash, r, s, x, y)]
  const usual = signed(message, BigInt(toHex(secret)))
  const wrong = [
    { hash: 1 },
    { x: 0, y: 0 },
    { y: usual.y + 1n },
    { y: p - usual.y },
    { x: p },
    { r: 0 },
    { r: n },
    { s: 0 },
    { s: n }
  ]
  return [
    call(true, usual),
    call(true, { ...usual, s: n - usual.s }),
    // The hash is 0, or above the group's order. The key is the generator, or its opposite.
    ...[[0, 7n], [maxUint256, 7n], [message, 1n], [message, n - 1n]].map(([hash, key]) =>
      call(true, signed(hash, key))
    ),
    // The two terms cancel.
    call(false, { ...signed(message, 1n), hash: n - 5n, r: 5 }),
    ...wrong.map((change) => call(false, { ...usual, ...change }))
  ]
}

const bnG1 = (times) => words(...Object.values(bn254.G1.Point.BASE.multiply(times).toAffine()))
const bnG2 = (times) =>
  words(...Object.values(bn254.G2.Point.BASE.multiply(times).toAffine()).flatMap(({ c0, c1 }) => [c1, c0]))

const bnModulus = bn254.fields.Fp.ORDER
const bnOrder = bn254.fields.Fr.ORDER

/** A point of the twisted curve that is outside of the subgroup. */
const bnOutsider = () => {
  const { Fp2 } = bn254.fields
  const y = Fp2.sqrt(Fp2.add(Fp2.ONE, bn254.G2.Point.CURVE().b))
  return words(0, 1, y.c1, y.c0)
}

/** Off the curve, and on it with a coordinate that is not reduced. */
const bnInvalid = [words(1, 3), words(0, 1), words(bnModulus + 1n, 2), words(1, bnModulus + 2n), words(bnModulus, 0)]

const modulus = bls.fields.Fp.ORDER
const order = bls.fields.Fr.ORDER
const fields = (...numbers) => concat(numbers.map((number) => toHex(BigInt(number), { size: 64 })))
const g1 = (times) => fields(...Object.values(bls.G1.Point.BASE.multiply(times).toAffine()))
const g2 = (times) =>
  fields(...Object.values(bls.G2.Point.BASE.multiply(times).toAffine()).flatMap(({ c0, c1 }) => [c0, c1]))
/** This point is on the curve, and outside of the subgroup. */
const outsider = fields(0, 2)

/** Proves that the polynomial x has the value y at z. Its commitment is τ·G₁ of Ethereum's ceremony. */
const evaluation = (z, y) => {
  const commitment =
    "0xad3eb50121139aa34db1d545093ac9374ab7bca2c0f3bf28e27c8dcd8fc7cb42d25926fc0c97b336e9f0fb35e5a04c81"
  return concat(["0x01", slice(sha256(commitment), 1), words(z, y), commitment, toHex(bls.G1.Point.BASE.toBytes(true))])
}

const curveCalls = (point, infinity) => ({
  add: [
    ...[point(3n), point(2n), point(order - 2n), infinity].map((other) => [true, concat([point(2n), other])]),
    [false, concat([point(2n), slice(point(2n), 0, -1), "0x00"])]
  ],
  sum: [
    [true, concat([point(2n), words(maxUint256), infinity, words(7), point(5n), words(0)])],
    [true, concat([point(3n), words(order)])],
    [false, "0x"]
  ]
})
const inG1 = curveCalls(g1, fields(0, 0))
const inG2 = curveCalls(g2, fields(0, 0, 0, 0))

const callsByAddress = {
  0x01: recovery(),
  0x02: [0, 1, 55, 56, 63, 64, 119, 120, 200].map((length) => [true, bytes(length)]),
  0x03: [[true, "0x"], [true, bytes(200)]],
  0x04: [[true, bytes(300)]],
  0x05: [
    [true, concat([words(256, 3, 256), bytes(256), "0x010001", bytes(256, "c5")])],
    [true, words(32, 32, 32, 3, maxUint256, 2n ** 255n)],
    [true, words(32, 32, 32, 3, 5, 0)],
    [false, words(1_025, 1, 1)]
  ],
  0x06: [
    ...[bnG1(3n), bnG1(2n), bnG1(bnOrder - 2n), words(0, 0)].map((other) => [true, concat([bnG1(2n), other])]),
    [true, concat([words(0, 0), bnG1(2n)])],
    [true, "0x"],
    ...bnInvalid.map((point, i) => [false, concat(i % 2 === 0 ? [point, bnG1(1n)] : [words(0, 0), point])])
  ],
  0x07: [
    ...[maxUint256, 0, 1, bnOrder - 1n, bnOrder, bnOrder + 1n, 2n * bnOrder + 2n].map((
      times
    ) => [true, concat([bnG1(2n), words(times)])]),
    ...[bnG1(1n), bnG1(bnOrder - 1n), words(0, 0)].map((point) => [true, concat([point, words(5)])]),
    ...bnInvalid.map((point) => [false, concat([point, words(0)])])
  ],
  0x08: [
    [true, concat([bnG1(6n), bnG2(1n), bnG1(bnOrder - 2n), bnG2(3n)])],
    [true, concat([bnG1(6n), bnG2(1n)])],
    [true, concat([words(0, 0), bnG2(1n), bnG1(6n), words(0, 0, 0, 0)])],
    [true, concat([words(0, 0), bnG2(1n), bnG1(6n), bnG2(1n)])],
    [true, "0x"],
    [false, concat([bnG1(6n), words(1, 2, 3, 4)])],
    [false, concat([bnG1(6n), bnOutsider()])],
    [false, concat([words(0, 0), bnOutsider()])],
    [false, concat([bnG1(6n), words(bnModulus, 0, 0, 0)])],
    ...bnInvalid.slice(0, 3).map((point) => [false, concat([point, words(0, 0, 0, 0)])]),
    [false, bnG1(6n)]
  ],
  0x09: [[true, concat(["0x0000000c", bytes(208), "0x01"])], [false, concat(["0x0000000c", bytes(208), "0x02"])]],
  0x0a: [[true, evaluation(9, 9)], [false, evaluation(9, 8)], [false, evaluation(order + 9n, 9)]],
  0x0b: [...inG1.add, [true, concat([outsider, g1(2n)])], [false, concat([fields(modulus, 2), g1(2n)])]],
  0x0c: [...inG1.sum, [false, concat([outsider, words(2)])]],
  0x0d: inG2.add,
  0x0e: inG2.sum,
  0x0f: [
    [true, concat([g1(6n), g2(1n), g1(order - 2n), g2(3n)])],
    [true, concat([g1(6n), g2(1n), fields(0, 0), g2(3n)])],
    [false, concat([outsider, g2(1n)])]
  ],
  0x10: [[true, fields(0)], [true, fields(message)], [true, fields(modulus - 1n)], [false, fields(modulus)]],
  0x11: [
    [true, fields(0, 0)],
    [true, fields(message, 7)],
    [true, fields(0, modulus - 1n)],
    [false, fields(1, modulus)]
  ],
  0x100: p256Calls()
}

export const precompileCalls = Object.entries(callsByAddress).map(([address, calls]) =>
  calls.map(([hasResult, input]) => ({ target: pad(toHex(Number(address)), { size: 20 }), hasResult, input }))
)

const sampleOf = (address, input = callsByAddress[address][0][1]) => ({ target: toHex(address, { size: 20 }), input })

/** No byte is 0, and all differ from their neighbours, so that no arithmetic has a short cut. */
const dense = (length, last) =>
  toHex(Uint8Array.from({ length }, (_, i) => i === length - 1 ? last : 255 - (i * i + i) % 97))

const modexpOf = (base, exponent, modulus, last = 0xc5) =>
  sampleOf(
    0x05,
    concat([words(base, exponent, modulus), dense(base, 0x9b), bytes(exponent, "ff"), dense(modulus, last)])
  )

/** Lengths of base, exponent and modulus: the least gas for each kind of work, and each step of the price. */
const modexpShapes = [[8, 32, 8], [8, 81, 8], [32, 4, 32], [32, 32, 32], [32, 64, 32], [40, 32, 40], [256, 1, 256]]

const modexps = modexpShapes.flatMap((shape) => [
  [`modexp-${shape.join("-")}-odd`, modexpOf(...shape)],
  [`modexp-${shape.join("-")}-even`, modexpOf(...shape, 0xc6)]
])

const terms = (point, count) =>
  concat(Array.from({ length: count }, (_, i) => concat([point(BigInt(i + 2)), words(maxUint256 - BigInt(i))])))
const pairs = (first, second, count) =>
  concat(Array.from({ length: count }, (_, i) => concat([first(BigInt(i + 2)), second(BigInt(i + 3))])))

/**
 * The inputs that may hold the most work for their gas: the shortest and long ones, dense scalars, and full discounts.
 */
export const samples = {
  ecrecover: sampleOf(0x01),
  "sha256-empty": sampleOf(0x02, "0x"),
  "sha256-long": sampleOf(0x02, bytes(2_000)),
  "ripemd160-long": sampleOf(0x03, bytes(2_000)),
  "identity-empty": sampleOf(0x04, "0x"),
  "identity-long": sampleOf(0x04, bytes(2_000)),
  ...Object.fromEntries(modexps),
  "modexp-one-bit": sampleOf(0x05, concat([words(256, 1, 256), dense(256, 0x9b), "0x03", dense(256, 0xc5)])),
  "bn254-add": sampleOf(0x06),
  "bn254-mul": sampleOf(0x07),
  "bn254-pairing-1": sampleOf(0x08, pairs(bnG1, bnG2, 1)),
  "bn254-pairing-4": sampleOf(0x08, pairs(bnG1, bnG2, 4)),
  "blake2f-1": sampleOf(0x09, concat(["0x00000001", bytes(208), "0x01"])),
  "blake2f-4096": sampleOf(0x09, concat(["0x00001000", bytes(208), "0x01"])),
  kzg: sampleOf(0x0a, evaluation(order - 2n, order - 2n)),
  "bls-g1-add": sampleOf(0x0b),
  "bls-g1-msm-1": sampleOf(0x0c, terms(g1, 1)),
  "bls-g1-msm-64": sampleOf(0x0c, terms(g1, 64)),
  "bls-g2-add": sampleOf(0x0d),
  "bls-g2-msm-1": sampleOf(0x0e, terms(g2, 1)),
  "bls-g2-msm-32": sampleOf(0x0e, terms(g2, 32)),
  "bls-pairing-1": sampleOf(0x0f, pairs(g1, g2, 1)),
  "bls-pairing-4": sampleOf(0x0f, pairs(g1, g2, 4)),
  "bls-map-g1": sampleOf(0x10, fields(message)),
  "bls-map-g2": sampleOf(0x11, fields(message, 7)),
  p256: sampleOf(0x100)
}

/** Operands of MULMOD, which the program also leaves to SP1. */
export const products = [
  [maxUint256, maxUint256, 7n],
  [maxUint256, maxUint256 - 1n, maxUint256],
  [3n, 5n, 0n],
  [3n, 5n, 1n],
  [2n ** 255n, 6n, 2n ** 255n + 1n]
]
