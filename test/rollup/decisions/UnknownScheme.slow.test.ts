// @module-tag realtime
/** CP-8: a governor installs a signature scheme that lignum does not know. Its contract is a STAND-IN. */
import { expect } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { existsSync, writeFileSync } from "node:fs"
import { JoinFile } from "../../../src/chains/JoinFile.ts"
import { L1 } from "../../../src/chains/l1/L1.ts"
import { withL1Client } from "../../../src/chains/l1/L1Client.ts"
import { RollupView } from "../../../src/chains/l1/RollupView.ts"
import { layerView } from "../../../src/chains/l1/view/ViewLayer.ts"
import { readSeated } from "../../../src/chains/link/Confirm.ts"
import { toAddress, zeroAddress } from "../../../src/domain/Hash.ts"
import { signDigest } from "../../../src/domain/QuorumCertificate.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { lignumHere } from "../../cli/lignum.ts"
import { serve } from "../../chains/link/servers.ts"
import { entries, pairs } from "../deciding.ts"
import { account } from "../deploying.ts"
import { deployed, freshNode, withSource } from "./deployed.ts"

const scheme = toAddress(`0x${"5c".repeat(20)}`)
/** Answers every call with 1: there is one validator, and it has signed. */
const bytecode = "0x60015f5260205ff3"
const refusal = `the signature scheme ${scheme}, which this version cannot verify: upgrade lignum`
const [{ possession, publicKey }] = entries

/** Returns the function with which the governor changes the scheme. */
const changerOf = ({ read, registry, send }) => async (scheme, keys, possessions) => {
  const digest = await read(registry, "changeSchemeDigest", scheme, keys, 2n ** 40n)
  const proof = signDigest(pairs[0].secretKey, digest, "Possession")
  const args = [scheme, keys, possessions, 2n ** 40n, 0n, "0x", 1n, proof]
  return send({ ...registry, functionName: "changeScheme", args })
}

deployed(
  "every reader says to upgrade, and reads on once the built-in scheme is back",
  { governor: account.address },
  async ({ chain, checking, joined, json, read, register, registry, send, settle, url }) => {
    const deployment = Schema.decodeSync(JoinFile)(json("join.json"))
    const change = changerOf({ read, registry, send })
    const comparing = Effect.gen(function*() {
      const l1 = yield* L1
      return yield* l1.factsAt(yield* l1.latest, {})
    }).pipe(Effect.provide(layerView({ deployment, url }, account)))
    await chain.setCode({ address: scheme, bytecode })

    // The second set has the very keys of the built-in scheme.
    for (const keys of ["0x01", publicKey]) {
      await change(scheme, keys, "0x")
      const { code, stderr, stdout } = await lignumHere(checking())
      expect([code > 0, (stdout + stderr).replace(/\s+/g, " ")]).toEqual([true, expect.stringContaining(refusal)])
      const watched = await lignumHere(["watch", ...joined, "--once"])
      expect(watched.stdout).toMatch(/blocked\s+SchemeUnknown[^]*Upgrade lignum/)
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

deployed("`watch` still reports a pending successor", { governor: account.address }, async (its) => {
  const { chain, joined, registry, send } = its
  await chain.setCode({ address: scheme, bytecode })
  await changerOf(its)(scheme, "0x01", "0x")
  await send({
    ...registry,
    functionName: "nameSuccessor",
    args: [its.json("join.json").stateUpdate, 2n ** 40n, 0n, "0x"]
  })
  const { stdout } = await lignumHere(["watch", ...joined, "--once", "--json"])
  const { alarms, verdict } = JSON.parse(stdout.trim().split("\n").at(-1))
  expect(alarms.map(({ code }) => code)).toEqual(expect.arrayContaining(["SuccessorPending", "SchemeUnknown"]))
  expect(verdict.level).toBe("blocked")
})

deployed("a node uses that scheme's checkpoints once a known set has certified a later one", {
  governor: account.address
}, async (its) => {
  const { chain, json, register, url } = its
  const deployment = Schema.decodeSync(JoinFile)(json("join.json"))
  const viewing = Effect.gen(function*() {
    const { checkpoints, disbelieved } = yield* (yield* RollupView).present
    const alarms = (yield* (yield* Alarms).active).map(({ cause }) => cause)
    return { usable: checkpoints.map(({ checkpoint }) => checkpoint.number), disbelieved, alarms }
  }).pipe(Effect.provide(Layer.provideMerge(layerView({ deployment, url }, account), Alarms.layer)))
  await chain.setCode({ address: scheme, bytecode })
  await register(1)
  // The scheme accepts any signature, here that of a stranger. The second set's key has the form of a built-in one.
  for (const [number, keys] of [[2, "0x01"], [3, publicKey]]) {
    await changerOf(its)(scheme, keys, "0x")
    await register(number, 1)
  }
  await changerOf(its)(zeroAddress, publicKey, possession)
  const alarm = { _tag: "SchemeUnknown", scheme, checkpoints: [2, 3] }
  expect(await Effect.runPromise(viewing)).toEqual({ usable: [1], disbelieved: 0, alarms: [alarm] })
  await register(4)
  expect(await Effect.runPromise(viewing)).toEqual({ usable: [1, 2, 3, 4], disbelieved: 0, alarms: [] })
})

deployed("`terms accept` asks L1 if it knows a provider", { governor: account.address, ...withSource }, async (its) => {
  const { at, chain, json, refused, url } = its
  await chain.setCode({ address: scheme, bytecode })
  await changerOf(its)(scheme, publicKey, "0x")
  writeFileSync(at("join.json"), JSON.stringify({ ...json("join.json"), l1: { url } }))
  const accepting = Effect.flatMap(serve({ "/offer": { terms: [], newest: 3 } }), (server) => {
    return Effect.promise(() => refused(["terms", "accept", "--join", at("join.json"), "--from", server.url]))
  })
  expect((await Effect.runPromise(Effect.scoped(accepting))).replace(/\s+/g, " ")).toContain(refusal)
})

deployed("`validator create` makes no key unless L1 tells the scheme", { governor: account.address }, async (its) => {
  const { at, chain, edit, json, ok, refused } = its
  const creating = (name) => ["validator", "create", "--key-file", at(name)]
  const { l1 } = json("rollup.json")
  // A shell empties the entry's file before the command starts.
  writeFileSync(at("next.json"), "")
  edit({ validators: ["next.json"] })
  expect(await ok(creating("first.key"))).toMatch(/"publicKey":"0x[0-9a-f]{40}"/)

  await chain.setCode({ address: scheme, bytecode })
  await changerOf(its)(scheme, "0x01", "0x")
  expect(await refused(creating("second.key"))).toMatch(/upgrade\s+lignum[^]*No key was made/)
  const down = await Effect.runPromise(Effect.scoped(serve({})))
  edit({ l1: { ...l1, url: down.url } })
  expect(await refused(creating("second.key"))).toContain("No key was made")
  expect(existsSync(at("second.key"))).toBe(false)
})
