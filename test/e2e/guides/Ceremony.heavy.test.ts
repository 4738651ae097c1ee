// @module-tag realtime
/**
 * The commands of docs/rollup/ceremony.md. Circuits of one constraint stand in for the real ones, whose steps take
 * hours, and powers of tau from this machine for the public ones.
 */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { join } from "node:path"
import { makePowersOfTau } from "../../../src/proofs/keys/DevelopmentPowersOfTau.ts"
import { smallCircuits, smallPower } from "../../proofs/circuits/smallCircuits.ts"
import { lignumHere } from "../../cli/lignum.ts"
import { commandsOf } from "../documents/pages.ts"
import { temporaryFolder } from "../examples/guideShell.ts"
import { blocksOf } from "../documents/guideBlocks.ts"

it.live("by docs/rollup/ceremony.md, three people make keys, and one of them verifies them", () =>
  Effect.gen(function*() {
    const folder = yield* temporaryFolder
    const { begin, contribute: ben, conclude, verify } = blocksOf("docs/rollup/ceremony.md")
    const [start, ada, beacon, finish, ...more] = [begin, conclude].flatMap(commandsOf)
    assert.isEmpty(more)
    const run = Effect.fnUntraced(function*(command) {
      const words = command.replaceAll(/\S+\.(tar|ptau)\b|(?<=--directory )\S+/g, (name) => `"${join(folder, name)}"`)
        .match(/"[^"]*"|\S+/g).map((word) => word.replaceAll("\"", ""))
      assert.strictEqual(words.shift(), "lignum")
      const { code, stderr, stdout } = yield* Effect.promise(() => lignumHere(words, { settings: smallCircuits }))
      assert.strictEqual(code, 0, `${command}\n${stderr}`)
      return stdout
    })

    yield* makePowersOfTau({ power: smallPower, file: join(folder, /\S+\.ptau/.exec(start)[0]) })
    yield* run(`${start.replace("NUMBER", "99000000")} --other-ptau`)
    const [, hash] = /The hash of your contribution is (\w{64})/.exec(yield* run(ada))
    yield* run(ben)
    yield* run(ben.replace("ben.tar", "cleo.tar").replace("ada.tar", "ben.tar").replace("Ben", "Cleo"))
    yield* run(beacon.replace("VALUE", `0x${"5eed".repeat(16)}`))
    yield* run(finish)
    assert.include(yield* run(verify.replace("HASH", hash)), "Ada")
  }).pipe(Effect.scoped))
