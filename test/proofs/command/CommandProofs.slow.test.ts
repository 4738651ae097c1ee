// @module-tag realtime
/** A proof system that is a command, here a shell script whose proofs say what happens to them. */
import { assert, describe, it, layer } from "@effect/vitest"
import { Effect, Exit, Fiber, Layer } from "effect"
import { TestClock } from "effect/testing"
import fs from "node:fs"
import os from "node:os"
import path from "node:path"
import { BlockWitness } from "../../../src/domain/BlockWitness.ts"
import { toHex32 } from "../../../src/domain/Hash.ts"
import { readVerifierCode } from "../../../src/rollup/creation/VerifierCode.ts"
import * as CommandProofs from "../../../src/proofs/command/CommandProofs.ts"
import { readKeyFolder } from "../../../src/proofs/KeyFolder.ts"
import { ProofSystem } from "../../../src/proofs/ProofSystem.ts"
import { timeLimitOf, withTimeLimit } from "../../../src/prover/jobs/TimeLimit.ts"
import { isRunning } from "../../support/processes.ts"
import { alice, bob, headers, quiet, withBytes } from "../fixture.ts"

const keys = fs.mkdtempSync(path.join(os.tmpdir(), "lignum-test-command-"))
process.on("exit", () => fs.rmSync(keys, { recursive: true, force: true }))
const manifest = {
  system: "shell",
  command: ["sh", "prove.sh"],
  verifier: "verifier.hex",
  verifyingKeys: toHex32(7n),
  developmentOnly: true,
  maxBlocks: 3,
  maxHeaders: 4
}
fs.writeFileSync(path.join(keys, "manifest.json"), JSON.stringify(manifest))
fs.writeFileSync(
  path.join(keys, "prove.sh"),
  `
request=$(cat)
case $request in
  '{"request":"prove",'*'"data":"good"'*) echo '{"proof":"0x00"}' ;;
  '{"request":"prove",'*'"data":"broken rule"'*) echo '{"invalid":"it breaks a rule"}' ;;
  '{"request":"prove",'*'"data":"wrong"'*) echo '{"proof":"0x01"}' ;;
  '{"request":"prove",'*'"data":"large"'*) printf '{"proof":"0x%0130000d"}' 0 ;;
  '{"request":"prove",'*'"data":"garbage"'*) echo 'Proof generated.' ;;
  '{"request":"prove",'*'"data":"endless"'*) yes ;;
  '{"request":"prove",'*'"data":"killed"'*) kill -KILL $$ ;;
  '{"request":"prove",'*'"data":"hang"'*) sleep 1000 & echo $! >> pids; wait ;;
  '{"request":"verify",'*'"proof":"0x00"}') echo '{"valid":true}' ;;
  '{"request":"verify",'*'"proof":"0x01"}') echo '{"invalid":"it is 0x01"}' ;;
  '{"request":"encode",'*) printf '%s' "$request" > encoded.json; echo '{"proof":"0xabcd"}' ;;
  *) echo 'out of luck' >&2; exit 1 ;;
esac
`
)

const shellProofs = (options: Partial<CommandProofs.CommandOptions> = {}) =>
  CommandProofs.layer({ keys, workers: 1, allowWrite: [keys], ...options })
const witness = (number: number, data: string) =>
  new BlockWitness({ parent: headers[number - 1]!, header: headers[number]!, data })

layer(shellProofs(), { excludeTestServices: true })("a proof system by command", (it) => {
  it.effect("ST-3: proves blocks, puts them together, and encodes them with their ancestry for L1", () =>
    Effect.gen(function*() {
      const { merge, mergersOf, proveAncestry, proveBlock, proveForL1, verify, verifyAncestry } = yield* ProofSystem
      const first = yield* proveBlock(witness(1, "good"), alice, quiet)
      const second = yield* proveBlock(witness(2, "good"), bob, quiet)
      const proof = yield* merge(first, second, alice, quiet)
      yield* verify(proof)
      assert.deepStrictEqual(proof.statement.leaves.map(({ prover }) => prover), [alice, bob])
      assert.deepStrictEqual(mergersOf(proof), [])
      const ancestry = yield* proveAncestry(headers.slice(2, 5), quiet)
      yield* verifyAncestry(ancestry)
      assert.strictEqual(yield* proveForL1({ submitter: bob, proof, ancestry }, quiet), "0xabcd")

      const asked = JSON.parse(fs.readFileSync(path.join(keys, "encoded.json"), "utf8"))
      const [, header] = headers
      assert.deepStrictEqual(asked.blocks[0], {
        statement: {
          parentHash: headers[0]!.hash,
          blockHash: header!.hash,
          prover: alice,
          proverFees: String(header!.proverFees),
          proverGas: String(header!.proverGasUsed)
        },
        proof: "0x00"
      })
      assert.strictEqual(asked.submitter, bob)
      assert.deepStrictEqual(asked.ancestry.map(({ number }: { readonly number: number }) => number), [3, 4])
    }))

  it.effect("says whether another attempt may help", () =>
    Effect.gen(function*() {
      const { proveBlock } = yield* ProofSystem
      for (
        const [data, reason, retry] of [
          ["broken rule", /^it breaks a rule$/, false],
          ["large", /65000 bytes, and other provers accept at most 60000/, false],
          ["wrong", /shell does not accept its own proof: it is 0x01/, true],
          ["crash", /shell failed to prove: exit code 1, last words: out of luck/, true],
          ["killed", /shell failed to prove: it was killed, maybe because memory ran out/, true],
          [
            "garbage",
            /shell failed to prove: its answer is not as docs\/rollup\/proof-systems.md describes: "Proof generated.\\n"/,
            true
          ],
          ["endless", /shell failed to prove: it wrote more than/, false]
        ] as const
      ) {
        const error = yield* Effect.flip(proveBlock(witness(1, data), alice, quiet))
        assert.match(error.reason, reason)
        assert.strictEqual(error.retry, retry, data)
      }
    }))

  it.effect("OC-1: tells a wrong proof from a verifier that fails", () =>
    Effect.gen(function*() {
      const { merge, proveBlock, verify } = yield* ProofSystem
      const proof = yield* proveBlock(witness(1, "good"), alice, quiet)
      assert.match((yield* Effect.flip(verify(withBytes(proof, "0x0000000101")))).reason, /it is 0x01/)
      for (const bytes of ["0x", "0x00", "0x0000000200", "0x000000010000", `${proof.bytes}${proof.bytes.slice(2)}`]) {
        assert.match((yield* Effect.flip(verify(withBytes(proof, bytes)))).reason, /does not consist of 1 proofs/)
      }
      const crash = yield* Effect.exit(verify(withBytes(proof, "0x0000000102")))
      assert.isTrue(Exit.hasDies(crash))
      assert.match(
        (yield* Effect.flip(merge(proof, proof, alice, quiet))).reason,
        /does not start where the first ends/
      )
    }))

  it.effect("ST-2: refuses ancestry that does not lead to the checkpoint, or is too long", () =>
    Effect.gen(function*() {
      const { proveAncestry, verifyAncestry } = yield* ProofSystem
      const ancestry = yield* proveAncestry(headers.slice(2, 5), quiet)
      assert.match(
        (yield* Effect.flip(verifyAncestry({ ...ancestry, checkpointBlock: headers[5]!.hash }))).reason,
        /lead to another block/
      )
      assert.match(
        (yield* Effect.flip(verifyAncestry({ ...ancestry, end: headers[1]!.hash }))).reason,
        /does not continue/
      )
      assert.match((yield* Effect.flip(verifyAncestry({ ...ancestry, bytes: "0xff" }))).reason, /not a list of headers/)
      assert.match(
        (yield* Effect.flip(proveAncestry(headers.slice(2, 8), quiet))).reason,
        /has 5 headers, and not 1 to 4/
      )
    }))
})

describe("the command", () => {
  const pidsAfter = (count: number) =>
    Effect.promise(async () => {
      const file = path.join(keys, "pids")
      for (;;) {
        const pids = fs.existsSync(file) ? fs.readFileSync(file, "utf8").trim().split("\n").map(Number) : []
        if (pids.length >= count) return pids
        await new Promise((resolve) => setTimeout(resolve, 10))
      }
    })
  const gone = (pid: number) =>
    Effect.promise(async () => {
      while (isRunning(pid)) await new Promise((resolve) => setTimeout(resolve, 10))
    })

  it.effect("OC-4: proves as many blocks at once as there are workers, and ends when it is interrupted or takes too long", () =>
    Effect.gen(function*() {
      const { capacity, proveBlock } = yield* ProofSystem
      assert.strictEqual(capacity, 2, "one is for updates")
      const stages: Array<string> = []
      const first = yield* Effect.forkChild(proveBlock(witness(1, "hang"), alice, quiet))
      const [one] = yield* pidsAfter(1)
      const second = yield* Effect.forkChild(
        proveBlock(witness(2, "hang"), alice, ({ stage }) => Effect.sync(() => stages.push(stage)))
      )
      yield* Effect.yieldNow
      assert.deepStrictEqual(stages, ["waiting"])
      yield* Fiber.interrupt(first)
      yield* gone(one!)
      const [, two] = yield* pidsAfter(2)
      assert.deepStrictEqual(stages, ["waiting", "proving"])
      yield* TestClock.adjust("1 hour")
      const error = yield* Effect.flip(Fiber.join(second))
      assert.match(error.reason, /did not answer within 1h/)
      assert.isTrue(error.retry)
      yield* gone(two!)
    }).pipe(Effect.provide(shellProofs())))

  it.effect("ND-4: gets twice the manifest's time after an attempt that ran out of it", () =>
    Effect.gen(function*() {
      const system = yield* ProofSystem
      const earlier = []
      for (const hours of [1, 2]) {
        const limit = { subject: "block 1", ...timeLimitOf(undefined, system, earlier) }
        const attempt = yield* Effect.forkChild(
          withTimeLimit(limit, quiet, (hear) => system.proveBlock(witness(1, "hang"), alice, hear))
        )
        yield* pidsAfter(hours)
        yield* TestClock.adjust(`${hours} hours`)
        earlier.push(yield* Effect.flip(Fiber.join(attempt)))
        assert.include(earlier.at(-1).reason, `did not answer within ${hours}h without progress`)
      }
    }).pipe(Effect.provide(shellProofs())))

  it.effect("comes with the creation code of L1's verifier", () =>
    Effect.gen(function*() {
      const file = path.join(keys, "verifier.hex")
      fs.writeFileSync(file, "60FF\n")
      const { contracts: [contract], verifyingKeys } = yield* readVerifierCode(keys)
      assert.deepStrictEqual(
        [contract!.data({} as never, undefined), verifyingKeys],
        ["0x60ff", manifest.verifyingKeys]
      )
      fs.writeFileSync(file, "contract Verifier {}")
      assert.match(
        (yield* Effect.flip(readVerifierCode(keys))).message,
        /verifier.hex.*expected a contract in Solidity \(.sol\), or its creation code in hexadecimal/
      )
      fs.rmSync(file)
      assert.match((yield* Effect.flip(readVerifierCode(keys))).message, /verifier.hex.*no such file/)
    }))

  it.effect("is missed when the node starts, and not when it proves", () =>
    Effect.gen(function*() {
      const elsewhere = path.join(keys, "elsewhere")
      fs.mkdirSync(elsewhere)
      const write = (changes: object) =>
        fs.writeFileSync(path.join(elsewhere, "manifest.json"), JSON.stringify({ ...manifest, ...changes }))
      write({ command: ["no-such-prover"] })
      assert.match(
        (yield* Effect.flip(Effect.scoped(Layer.build(shellProofs({ keys: elsewhere }))))).message,
        /shell needs the program no-such-prover.*install it/
      )
      write({ command: ["sh", "forgotten.sh"] })
      assert.match(
        (yield* Effect.flip(Effect.scoped(Layer.build(shellProofs({ keys: elsewhere }))))).message,
        /shell needs the program .*forgotten\.sh, which is not there/
      )
      write({ command: undefined })
      assert.match(
        (yield* Effect.flip(Effect.scoped(Layer.build(shellProofs({ keys: elsewhere }))))).message,
        /names no `command` for the proof system shell.*runNode/
      )
      assert.deepStrictEqual(yield* readKeyFolder(elsewhere), {
        system: "shell",
        developmentOnly: true,
        verifyingKeys: manifest.verifyingKeys
      })
      write({ command: [] })
      assert.match(
        (yield* Effect.flip(readKeyFolder(elsewhere))).message,
        /cannot use the manifest .*: command\[0\]: this field is missing/
      )
    }))
})
