import { Option, Schema, type SchemaAST } from "effect"
import { expect, it } from "vitest"
import { JoinFile } from "../../../src/chains/JoinFile.ts"
import {
  fieldClasses,
  fingerprintOf,
  linkEndingFields,
  matchFingerprint,
  publicPart,
  withEarlierValues
} from "../../../src/chains/link/Fields.ts"
import { isAmong } from "../../../src/platform/config/FollowedFile.ts"
import { deriveLimits } from "../../../src/prover/node/NodeLimits.ts"
import { linkOf, servedJoin } from "../../../src/rollup/link/Link.ts"
import { alterationsOf, joinWith, keys, whole } from "./whole.ts"

/** The entries of a list or of a record share their names. */
const fieldsIn = (ast: SchemaAST.AST, name = ""): ReadonlyArray<string> => {
  if (ast._tag === "Union") return ast.types.flatMap((type) => fieldsIn(type, name))
  if (ast._tag === "Arrays") return [...ast.elements, ...ast.rest].flatMap((type) => fieldsIn(type, name))
  if (ast._tag !== "Objects") return [name]
  return [
    ...ast.propertySignatures.flatMap((each) => fieldsIn(each.type, name === "" ? each.name : `${name}.${each.name}`)),
    ...ast.indexSignatures.flatMap(({ type }) => fieldsIn(type, name))
  ]
}

const classesOf = (field: string) => Object.keys(fieldClasses).filter((name) => isAmong(fieldClasses[name], field))

it("each field of join.json has exactly one class, and each class names only fields", () => {
  const fields = [...new Set(fieldsIn(Schema.toEncoded(JoinFile).ast))]
  expect(fields).toEqual(expect.arrayContaining(["validators.url", "rollup.parameters.market.refunds.blockGas"]))
  expect(fields.filter((field) => classesOf(field).length !== 1)).toEqual([])
  const classified = Object.values(fieldClasses).flat()
  expect(classified.filter((name) => !fields.some((field) => isAmong([name], field)))).toEqual([])
})

const altered = alterationsOf(whole).flatMap(({ field, json }) => {
  const decoded = Schema.decodeUnknownOption(JoinFile)(JSON.parse(JSON.stringify(json)))
  return Option.toArray(decoded).map((join) => ({ field, join }))
})

it("an altered field changes the fingerprint, or the served file, as its class says", () => {
  expect(altered.length).toBeGreaterThan(75)
  // These two stand in for `rollup.settlementGas`.
  const ofGas = /market\.(updateBlocks|refunds\.(updateGas|blockGas))$/
  for (const { field, join } of altered.filter((each) => !ofGas.test(each.field))) {
    const [kind] = classesOf(field)
    expect(fingerprintOf(join) !== fingerprintOf(joinWith()), field).toBe(kind === "fingerprinted")
    const isUnserved = kind === "discarded" || field === "l1.confirmations"
    expect(servedJoin(join) === servedJoin(joinWith()), field).toBe(isUnserved)
  }
})

it("a published link stays valid in every later version", () => {
  expect(linkOf(joinWith())).toBe("http://team.example:4600/#38aa747bd8db13a39855ee7b63824113")
})

it("an upgrade of the refund leaves the link valid, and another name of a proof system does not", () => {
  const refunds = [{ ...whole.rollup.parameters.market.refunds[0], updateGas: 848_000 }]
  const settlementGas = { update: "848000", block: "13887" }
  const repriced = joinWith({ rollup: { parameters: { market: { refunds } }, settlementGas } })
  expect(fingerprintOf(repriced)).toBe(fingerprintOf(joinWith()))
  const renamed = new JoinFile({ ...joinWith(), proofSystems: { groth16: joinWith().proofSystems["stand-in"] } })
  expect(fingerprintOf(renamed)).not.toBe(fingerprintOf(joinWith()))
})

it("a link stays valid through new paying accounts and promises, and gives its own values", () => {
  const payers = Array.from({ length: 80 }, (_, i) => `0x${String(i).padStart(40, "0")}`)
  const files = [joinWith()]
  for (const changes of [{ settleWithin: "1 hour" }, ...payers.map((payer) => ({ payer }))]) {
    files.push(withEarlierValues(joinWith(changes), files.at(-1)))
  }
  const served = Schema.decodeSync(Schema.fromJsonString(JoinFile))(servedJoin(files.at(-1)))
  for (const file of [files[0], files.at(-60), files.at(-1)]) {
    expect(matchFingerprint(served, fingerprintOf(file)).payer).toBe(file.payer)
  }
  expect(matchFingerprint(files[3], fingerprintOf(files[1])).settleWithin).toEqual(files[1].settleWithin)
  expect(matchFingerprint(served, fingerprintOf(joinWith({ settling: { maxBlocks: 1 } })))).toBeUndefined()
  expect(withEarlierValues(joinWith(), files[0])).toEqual(joinWith())
})

it("each link stays valid while `leaderProofTime` is raised, removed and restored", () => {
  const withTime = (leaderProofTime) => {
    const { leaderProofTime: _, ...others } = whole.rollup
    const rollup = { ...others, ...leaderProofTime && { leaderProofTime } }
    return Schema.decodeSync(JoinFile)({ ...whole, payer: whole.vault, rollup })
  }
  const files = [joinWith()]
  for (const time of ["1 minute", "5 minutes", undefined, "1 minute"]) {
    files.push(withEarlierValues(withTime(time), files.at(-1)))
    const served = Schema.decodeSync(Schema.fromJsonString(JoinFile))(servedJoin(files.at(-1)))
    for (const file of files) expect(matchFingerprint(served, fingerprintOf(file)).rollup).toEqual(file.rollup)
  }
  const { earlier } = Schema.encodeSync(JoinFile)(files[1])
  expect(earlier, "0.12.0 refuses any other field").toStrictEqual([{ payer: whole.payer, settleWithin: "5 minutes" }])
})

it("a field is named as ending the link if, and only if, its change does", () => {
  const before = joinWith()
  for (const { field, join } of altered) {
    const survives = matchFingerprint(withEarlierValues(join, before), fingerprintOf(before)) !== undefined
    expect(linkEndingFields(before, join).length === 0, field).toBe(survives)
  }
  const next = joinWith({
    source: { finality: "safe" },
    settleWithin: "1 hour",
    rollup: { price: { ceiling: "9000000" } }
  })
  expect(linkEndingFields(before, next)).toEqual(["rollup.price.ceiling", "source.finality"])
})

it("the team's confirmations are served if they exceed the default, up to a limit", () => {
  const served = [1, 3, 32, 1e9].map((confirmations) => publicPart(joinWith({ l1: { confirmations } })).l1)
  expect(served).toEqual([{}, {}, { confirmations: 32 }, { confirmations: 128 }])
})

it("no password is served, or printed in a link", () => {
  const url = "https://user:secret@team.example/a"
  const join = joinWith({
    ledger: { url: [url, "https://b.example/?key=secret", "https://c.example"] },
    validators: [{ publicKey: keys[0], url }]
  })
  expect(servedJoin(join) + linkOf(join)).not.toMatch(/secret|user|l1\.example|home/)
  expect(publicPart(join)).toMatchObject({
    ledger: { url: "https://c.example" },
    validators: [{ url: "https://team.example/a" }]
  })
})

it("gas that L1's refund does not confirm raises no limit, also in a copied file", () => {
  const costly = joinWith({ rollup: { settlementGas: { update: "776000000", block: "15887000" } } })
  expect(deriveLimits(costly)).toEqual(deriveLimits(joinWith()))
  expect(deriveLimits(costly).dailyBudget).toBeLessThan(10n ** 18n)
})
