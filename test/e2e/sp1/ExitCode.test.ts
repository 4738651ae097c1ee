import { createHash } from "node:crypto"
import { expect, it } from "vitest"
import { refusalOf, refusals } from "../../../bench/sp1-replay/Sp1Verifier.ts"

const claim = { program: Buffer.alloc(32), publicValues: Buffer.of(1) }

/** A stand-in with the layout of a compressed proof, and zeros in place of its STARK. */
const withExitCode = (code) => {
  const stark = Buffer.alloc(1_272_546)
  createHash("sha256").update(claim.publicValues).digest().forEach((byte, i) => stark.writeUInt32LE(byte, 244 + 4 * i))
  stark.writeUInt32LE(code, 796)
  const tail = [claim.publicValues, Buffer.from("v6.1.0")].flatMap((
    part
  ) => [Buffer.of(part.length, 0, 0, 0, 0, 0, 0, 0), part])
  return Buffer.concat([stark, ...tail])
}

it("refuses each exit code but 0 itself, because the verifier from npm ignores it", () => {
  expect([0, 1, 3].map((code) => refusalOf(withExitCode(code), claim))).toEqual([
    refusals.stark,
    refusals.exitCode,
    refusals.exitCode
  ])
})
