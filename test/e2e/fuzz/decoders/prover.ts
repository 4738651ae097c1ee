/** What an external prover writes. */
import { Duration, Effect } from "effect"
import { Conversation } from "../../../../src/proofs/command/Conversation.ts"
import { ProgramFailed } from "../../../../src/platform/process/RunProgram.ts"
import { readProofFile } from "../../../../src/proofs/groth16/ExternalProver.ts"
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

const long = Duration.hours(1)

export const commandLine: Decoder = {
  name: "command-line",
  source: "a command that stays running: a line of its standard output, while a request is open",
  open: Effect.succeed({
    samples: [
      { ready: true },
      { id: 1, done: true },
      { id: 1, valid: true },
      { id: 1, cancelled: true },
      { id: 1, invalid: "it breaks a rule" },
      { id: 1, failed: "out of memory" },
      { id: 1, progress: 0.4, stage: "proving" }
    ],
    use: (bytes: Uint8Array) =>
      Effect.suspend(() => {
        const conversation = new Conversation({ keys: "keys", timeouts: { start: long, cancel: long } }, 0)
        conversation.open("prove", { within: long, remark: "" }, { onAnswer: () => {}, onProgress: () => {} }, 0)
        return Effect.mapError(
          Effect.fromResult(conversation.hear(Buffer.from(bytes).toString(), 1)),
          (reason) => new ProgramFailed({ reason })
        )
      })
  })
}
