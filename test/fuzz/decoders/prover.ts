/** What an external prover writes. */
import { Effect } from "effect"
import { readProofFile } from "../../../src/proofs/groth16/ExternalProver.ts"
import type { Decoder } from "../Decoder.ts"

/** The curve's generators, as snarkjs and rapidsnark write points. */
const first = ["1", "2", "1"]
const second = [
  [
    "10857046999023057135944570762232829481370756359578518086990519993285655852781",
    "11559732032986387107991004021392285783925812861821192530917403151452391805634"
  ],
  [
    "8495653923123431417604973247489272438418190587263600148770280649306958101930",
    "4082367875863433681332203403145435568316851327593401208105741076214120093531"
  ],
  ["1", "0"]
]

export const proofFile: Decoder = {
  name: "proof-file",
  source: "an external prover: the file with its proof, up to the proof's bytes",
  open: Effect.succeed({
    samples: [{ pi_a: first, pi_b: second, pi_c: first, protocol: "groth16" }],
    longest: 16 * 1_024,
    use: (bytes: Uint8Array) => readProofFile(Buffer.from(bytes).toString())
  })
}
