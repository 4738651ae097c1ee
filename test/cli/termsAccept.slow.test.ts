// @module-tag realtime
/** Which changes `lignum terms accept` writes. The validator is a STAND-IN that serves an offer. */
import { expect, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { existsSync, readFileSync, rmSync } from "node:fs"
import { TermChanges } from "../../src/domain/source/Terms.ts"
import { validatorKeys } from "../../src/laboratory/ModelCertificates.ts"
import { signTerms } from "../../src/rollup/terms/ValidatorTerms.ts"
import { serve } from "../chains/link/servers.ts"
import { joinWith, whole } from "../chains/link/whole.ts"
import { useFolder } from "../support/files.ts"
import { lignumHere } from "./lignum.ts"

const { write } = useFolder()

/** Only the first key is in join.json. */
const [seated, foreign] = validatorKeys("link", 2)

/** Returns changes to these prices in gwei. The rollup was deployed with 0.001 gwei. */
const changesTo = (prices) =>
  prices.map((price, i) => {
    return {
      fromBatch: 900 + i,
      floor: `${price} gwei`,
      ceiling: `${price} gwei`,
      blockGas: 33_000_000,
      blockTime: "30 seconds"
    }
  })

const decode = Schema.decodeSync(TermChanges)

const signedBy = (key, prices) => {
  return { publicKey: key.publicKey, termsSignature: signTerms(joinWith(), key, decode(changesTo(prices))) }
}

const yes = ["--yes"]
const accepting = (price) => ["--accept-price", `${price} gwei`]
const needs = (price) => `add --accept-price "${price} gwei"`

it.live.each([
  ["needs consent to a usual change", [], [0.002], [], "add --yes", []],
  ["appends the new changes", [0.002], [0.002, 0.003, 0.004], yes, "Wrote", [0.002, 0.003, 0.004]],
  ["keeps changes that the other validator lacks", [0.002, 0.003], [0.002], yes, "has all changes", [0.002, 0.003]],
  ["never replaces an accepted change", [0.002], [0.003, 0.004], yes, "has other changes", [0.002]],
  ["compares a price with the last accepted one", [0.05], [0.05, 5], yes, "Wrote", [0.05, 5]],
  ["needs a flag above a hundredfold of it", [0.05], [0.05, 5.1], yes, needs(5.1), [0.05]],
  ["needs a flag for small steps that add up", [0.05], [0.05, 1, 2, 5.1], yes, needs(5.1), [0.05]],
  ["needs a flag for a large step that a later one undoes", [], [0.2, 0.05], yes, needs(0.2), []],
  ["needs a flag for a large step after a cut", [0.05], [0.05, 0.002, 0.3], yes, needs(0.3), [0.05]],
  ["needs `--yes` beside that flag", [], [0.2], accepting(0.2), "add --yes", []],
  ["takes a large step with both flags", [], [0.2], [...yes, ...accepting(0.2)], "Wrote", [0.2]],
  ["names no signer for an unsigned answer", [], [0.002], yes, "No known validator has signed", [0.002]],
  ["names a seated signer", [], [0.002], yes, "One validator has signed", [0.002], [seated, [0.002]]],
  ["refuses a key that is not seated", [], [0.002], yes, "has signed the terms that", [], [foreign, [0.002]]],
  ["refuses a signature of other terms", [], [0.002], yes, "has signed the terms that", [], [seated, [0.003]]]
])("`terms accept` %s", ([, own, offered, flags, message, written, signature]) =>
  Effect.gen(function*() {
    const offer = { terms: changesTo(offered), newest: 3, ...signature && signedBy(...signature) }
    const { url } = yield* serve({ "/offer": offer })
    const join = write("join.json", { ...whole, validators: [{ publicKey: seated.publicKey, url }] })
    const terms = write("terms.json", { registry: whole.registry, genesis: whole.genesis, changes: changesTo(own) })
    const { stderr, stdout } = yield* Effect.promise(() => lignumHere(["terms", "accept", "--join", join, ...flags]))
    expect(stdout + stderr).toContain(message)
    expect(decode(JSON.parse(readFileSync(terms, "utf8")).changes)).toEqual(decode(changesTo(written)))
  }))

it.live("`terms accept` believes no former key once the link's follower has found an unknown scheme", () =>
  Effect.gen(function*() {
    const { url } = yield* serve({ "/offer": { terms: changesTo([0.002]), newest: 3, ...signedBy(seated, [0.002]) } })
    const join = write("join.json", { ...whole, validators: [{ publicKey: seated.publicKey, url }] })
    const heard = write("join.announcements", { announcements: [], unknownScheme: whole.vault })
    const terms = `${join}.terms`
    const { stderr } = yield* Effect.promise(() =>
      lignumHere(["terms", "accept", "--join", join, "--terms", terms, ...yes])
    )
    rmSync(heard)
    expect([stderr, existsSync(terms)]).toEqual([expect.stringContaining("upgrade lignum"), false])
  }))
