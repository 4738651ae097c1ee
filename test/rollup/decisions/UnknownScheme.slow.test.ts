// @module-tag realtime
/** CP-8: a governor installs a signature scheme that lignum does not know. Its contract is a STAND-IN. */
import { expect } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { JoinFile } from "../../../src/chains/JoinFile.ts"
import { L1 } from "../../../src/chains/l1/L1.ts"
import { withL1Client } from "../../../src/chains/l1/L1Client.ts"
import { layerView } from "../../../src/chains/l1/view/ViewLayer.ts"
import { readSeated } from "../../../src/chains/link/Confirm.ts"
import { toAddress, zeroAddress } from "../../../src/domain/Hash.ts"
import { signDigest } from "../../../src/domain/QuorumCertificate.ts"
import { lignumHere } from "../../cli/lignum.ts"
import { entries, pairs } from "../deciding.ts"
import { account } from "../deploying.ts"
import { deployed, freshNode } from "./deployed.ts"

const scheme = toAddress(`0x${"5c".repeat(20)}`)
/** Answers every call with 1: there is one validator, and it has signed. */
const bytecode = "0x60015f5260205ff3"

deployed(
  "every reader says to upgrade, and reads on once the built-in scheme is back",
  { governor: account.address },
  async ({ chain, checking, joined, json, read, register, registry, send, settle, url }) => {
    const deployment = Schema.decodeSync(JoinFile)(json("join.json"))
    const change = async (scheme, keys, possessions) => {
      const digest = await read(registry, "changeSchemeDigest", scheme, keys, 2n ** 40n)
      const proof = signDigest(pairs[0].secretKey, digest, "Possession")
      const args = [scheme, keys, possessions, 2n ** 40n, 0n, "0x", 1n, proof]
      return send({ ...registry, functionName: "changeScheme", args })
    }
    const refusal = `the signature scheme ${scheme}, which this version cannot verify: upgrade lignum`
    const comparing = Effect.gen(function*() {
      const l1 = yield* L1
      return yield* l1.factsAt(yield* l1.latest, {})
    }).pipe(Effect.provide(layerView({ deployment, url }, account)))
    const [{ possession, publicKey }] = entries
    await chain.setCode({ address: scheme, bytecode })

    // The second set has the very keys of the built-in scheme.
    for (const keys of ["0x01", publicKey]) {
      await change(scheme, keys, "0x")
      for (const words of [checking(), ["watch", ...joined, "--once"]]) {
        const { code, stderr, stdout } = await lignumHere(words)
        expect([code > 0, (stdout + stderr).replace(/\s+/g, " ")]).toEqual([true, expect.stringContaining(refusal)])
      }
      for (const reading of [comparing, withL1Client(readSeated(deployment), { deployment, url })]) {
        expect((await Effect.runPromise(Effect.flip(reading))).message).toContain(refusal)
      }
    }

    await change(zeroAddress, publicKey, possession)
    await register(1)
    expect(await settle(1)).toBe(true)
    expect(await freshNode(url, json("join.json"))).toEqual({ tip: 1, proves: true })
  }
)
