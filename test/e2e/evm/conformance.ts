/**
 * `npm run -s conformance -- FOLDER`: runs Ethereum's blockchain tests through geth's witnesses, the source `evm`, the
 * completion of witnesses, and SP1's program. It needs Go and Rust, and no SP1.
 *
 * In a sample of 1,906 files, the program accepts all 16,625 valid blocks that its rules cover, and refuses all 941
 * invalid ones. For 69 valid blocks, geth's witness is incomplete. For Amsterdam, only 360 files of a draft are
 * covered, with verdicts from geth: 1,229 valid and 53 invalid blocks.
 */
import { Effect, Schema } from "effect"
import { execFileSync } from "node:child_process"
import { globSync, mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { evmSource } from "../../../src/rollup/sources/Evm.ts"
import { down } from "../../../src/rollup/sources/Source.ts"
import { buildGo } from "./builds.ts"
import { startJudge } from "./Judge.ts"
import { converseWith } from "./lines.ts"

const filesIn = (cwd, pattern) => globSync(pattern, { cwd }).toSorted().map((file) => join(cwd, file))

/** Ethereum releases its tests as archives. */
const unpack = (archive) => {
  const into = mkdtempSync(join(tmpdir(), "lignum-conformance-"))
  process.on("exit", () => rmSync(into, { recursive: true }))
  execFileSync("tar", ["-xf", archive, "-C", into])
  return into
}

const testsIn = (top) =>
  [top, ...filesIn(top, "*.tar.{gz,xz}").map(unpack)].flatMap((each) => filesIn(each, "**/*.json"))

const [folder, ...others] = process.argv.slice(2)
const files = folder === undefined ? [] : testsIn(folder)
if (files.length === 0 || others.length > 0) {
  console.error(
    "usage: npm run -s conformance -- FOLDER\nThe folder must have blockchain tests of Ethereum, as JSON files or archives."
  )
  process.exit(2)
}

const isProvenFork = (network = "") => /Cancun|Prague|Osaka|BPO|Amsterdam/.test(network) && !network.includes("Bogota")

/** A STAND-IN for geth's server, with the answers of geth's own code. `Program.long.test.ts` uses the real one. */
const sourceOf = (database, rlp, { ancestors: [parent], header, witness }) => {
  const methods = {
    eth_getBlockByNumber: (number) => [parent, header].find((each) => each.number === number),
    debug_executionWitness: () => witness,
    debug_getRawBlock: () => rlp,
    debug_dbGet: (key) => database[key]
  }
  return evmSource((schema, method, params) => {
    const result = methods[method]?.(...params)
    return result === undefined
      ? Effect.fail(down("not found"))
      : Effect.orDie(Schema.decodeUnknownEffect(schema)(result))
  }, {})
}

/** A batch that lacks nothing, so that only a broken rule can be the reason for a refusal. */
const withWholeState = (database, block, { ancestors: headers }) => {
  const valuesOf = (keyBytes) =>
    Object.keys(database).filter((key) => key.length === 2 + 2 * keyBytes).map((key) => database[key])
  const witness = JSON.stringify([{ block, witness: { headers, state: valuesOf(32), codes: valuesOf(33) } }])
  return { parentHash: headers[0].hash, parentRoot: headers[0].stateRoot, witness, parts: [] }
}

const counts = new Map()
const count = (outcome) => counts.set(outcome, (counts.get(outcome) ?? 0) + 1)

const play = Effect.fnUntraced(function*(judge, geth, name, { blocks, genesisBlockHeader, network, pre: alloc }) {
  const request = { network, genesis: { ...genesisBlockHeader, alloc }, blocks: blocks.map(({ rlp }) => rlp) }
  const { blocks: imported, config, database } = yield* Effect.promise(() => geth.ask(request))
  const rules = { genesis: { config }, allowWithdrawals: true }
  for (const [i, { blockHeader: valid, rlp }] of blocks.entries()) {
    const wrong = (outcome, answer) => {
      count(`WRONG: ${outcome}`)
      console.log(`${name}, block ${i + 1}: ${outcome}: ${JSON.stringify(answer)}`)
      process.exitCode = 1
    }
    if (valid === undefined) {
      const answer = yield* judge.ask(rules, withWholeState(database, rlp, imported[i]))
      if (answer.invalid === undefined) wrong("invalid, and not refused", answer)
      else count("invalid, and refused")
    } else if (valid.parentBeaconBlockRoot === undefined) {
      count("left out: before Cancun, which `check source` reports")
    } else if (imported[i].refusal !== undefined) {
      const { invalid = "" } = yield* judge.ask({ genesis: { config, alloc } })
      if (invalid.includes("EIP-7610")) count("left out: geth refuses it, and the genesis check refuses its chain")
      else wrong("valid, and refused by geth", imported[i].refusal)
    } else {
      const proving = judge.prove(rules, sourceOf(database, rlp, imported[i]), Number(valid.number))
      const answer = yield* Effect.catch(proving, ({ message }) => Effect.succeed({ failed: message }))
      if (answer.hash !== valid.hash) wrong("valid, and not accepted", answer)
      else
        count(answer.parts === 0 ? "valid, and accepted" : "valid, and accepted with parts that geth's witness lacked")
    }
  }
})

await Effect.runPromise(Effect.scoped(Effect.gen(function*() {
  console.error("building geth's code and the program, which takes minutes the first time")
  const judge = yield* startJudge
  const geth = converseWith(buildGo("importer", join(import.meta.dirname, "importer.go")))
  yield* Effect.addFinalizer(() => Effect.sync(geth.end))
  for (const [i, file] of files.entries()) {
    if (i % 100 === 0) console.error(`file ${i + 1} of ${files.length}`)
    for (const [name, test] of Object.entries(JSON.parse(readFileSync(file, "utf8")))) {
      if (test?.blocks !== undefined && isProvenFork(test.network)) yield* play(judge, geth, name, test)
    }
  }
})))

for (const outcome of [...counts.keys()].toSorted())
  console.log(`${String(counts.get(outcome)).padStart(7)}  ${outcome}`)
if (counts.size === 0) {
  console.error(`${folder} has no blockchain test for the forks from Cancun to Amsterdam`)
  process.exitCode = 2
}
