// @module-tag realtime
import { assert, describe } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { readFileSync, statSync, writeFileSync } from "node:fs"
import { text } from "node:stream/consumers"
import { BlockNumber } from "../../src/domain/Amount.ts"
import { Checkpoint, encodeCheckpoint } from "../../src/domain/Checkpoint.ts"
import { BlockHash, StateRoot, toHex32 } from "../../src/domain/Hash.ts"
import { checkpointRegistryAbi } from "../../src/chains/l1/contracts/abi.ts"
import { checkpointSigner } from "../../src/rollup/sequencer/CheckpointSigner.ts"
import { openSigningRecord } from "../../src/rollup/validator/SigningRecord.ts"
import { readValidatorKey } from "../../src/rollup/ValidatorKeyFile.ts"
import { lignumHere } from "../cli/lignum.ts"
import { live } from "./deploying.ts"
import { handOver } from "./handOver.ts"
import { bundledMain } from "../support/command.ts"

const main = bundledMain()

describe("lignum validator", () => {
  live(
    "makes keys for rollup.json, and certificates that L1 accepts",
    ({ at, chain, configuration, configure, deploy, wallet }) =>
      Effect.gen(function*() {
        const keyFiles = [0, 1, 2, 3].map((i) => at(`validator-${i}.key`))
        const create = (keyFile: string) =>
          Effect.map(
            Effect.promise(() => lignumHere(["validator", "create", "--key-file", keyFile])),
            ({ stdout }) => stdout
          )
        const entries = yield* Effect.forEach(keyFiles, create)
        assert.strictEqual(statSync(keyFiles[0]!).mode & 0o777, 0o600)
        assert.strictEqual(yield* create(keyFiles[0]!), entries[0], "an existing key stays")
        const validators = entries.map((entry) => JSON.parse(entry) as unknown)
        configure({ validators })
        const { genesis, registry, stateUpdate } = (yield* deploy)!

        const checkpoint = new Checkpoint({
          parent: genesis,
          number: BlockNumber.make(4),
          blockHash: BlockHash.make(toHex32(1n)),
          stateRoot: StateRoot.make(toHex32(2n)),
          totalProverFees: 0n,
          totalProverGas: 0n
        })
        const request = JSON.stringify({ checkpoint: Schema.encodeSync(Checkpoint)(checkpoint) })
        const command = [
          "--no-warnings",
          main,
          "validator",
          "certify",
          "--key-file",
          keyFiles[3]!,
          "--config",
          at("rollup.json")
        ]
        // The command waits for L1, and prints nothing but certificates.
        configure({ validators, l1: { ...configuration.l1, url: "http://127.0.0.1:1" } })
        let certified = yield* Effect.promise(async () => {
          const run = spawn(process.execPath, command)
          run.stdin.end(`${request}\n`)
          const [warning] = await once(run.stderr, "data") as [Buffer]
          assert.match(String(warning), /reading the validators failed on L1/)
          configure({ validators })
          return await text(run.stdout)
        })

        const certify = (keyFile: string, line: string) =>
          Effect.flatMap(checkpointSigner(keyFile, at("rollup.json")), (sign) => sign(line))
        for (const i of [0, 0, 2]) certified = yield* certify(keyFiles[i]!, certified)
        const { certificate, id } = JSON.parse(certified) as {
          certificate: { signature: `0x${string}`; signers: string }
          id: string
        }
        assert.deepStrictEqual([id, certificate.signers], [checkpoint.id, String(0b1101)])
        const args = [encodeCheckpoint(checkpoint), BigInt(certificate.signers), certificate.signature] as const
        yield* Effect.promise(async () =>
          chain.waitForTransactionReceipt({
            hash: await wallet.writeContract({
              address: registry,
              abi: checkpointRegistryAbi,
              functionName: "register",
              args
            })
          })
        )
        assert.strictEqual(
          yield* Effect.promise(() =>
            chain.readContract({ address: registry, abi: checkpointRegistryAbi, functionName: "headId" })
          ),
          id
        )

        // After a hand-over (CP-3), a certificate of the former validators is worthless.
        const pairs = yield* Effect.forEach(keyFiles, readValidatorKey)
        const handedOver = yield* handOver({ address: registry, chain, wallet }, pairs, [pairs[2]!])
        yield* Effect.promise(() => chain.waitForTransactionReceipt({ hash: handedOver }))
        const child = new Checkpoint({ ...checkpoint, parent: checkpoint.id, number: BlockNumber.make(8) })
        const signed = JSON.parse(
          yield* certify(keyFiles[2]!, JSON.stringify({ checkpoint: Schema.encodeSync(Checkpoint)(child) }))
        ) as {
          certificate: { signature: `0x${string}` }
        }
        yield* Effect.promise(() =>
          wallet.writeContract({
            address: registry,
            abi: checkpointRegistryAbi,
            functionName: "register",
            args: [encodeCheckpoint(child), 1n, signed.certificate.signature]
          }).then((hash) => chain.waitForTransactionReceipt({ hash }))
        )
        assert.strictEqual(
          yield* Effect.promise(() =>
            chain.readContract({ address: registry, abi: checkpointRegistryAbi, functionName: "headId" })
          ),
          child.id
        )

        // One block for each number: also across runs, with the record beside the key or with a named one.
        const requestFor = (changes) =>
          JSON.stringify({ checkpoint: Schema.encodeSync(Checkpoint)(new Checkpoint({ ...child, ...changes })) })
        const withRecord = (line) =>
          Effect.scoped(Effect.gen(function*() {
            return yield* (yield* checkpointSigner(
              keyFiles[2],
              at("rollup.json"),
              yield* openSigningRecord(at("record.db"))
            ))(line)
          }))
        for (const sign of [(line) => Effect.scoped(certify(keyFiles[2], line)), withRecord]) {
          yield* sign(requestFor({}))
          yield* sign(requestFor({ parent: genesis }))
          for (const other of [{ blockHash: toHex32(9n) }, { totalProverFees: 10n ** 21n }]) {
            assert.include((yield* Effect.flip(sign(requestFor(other)))).message, "has signed another block 8")
          }
        }

        // A revert frees the numbers once, also those that a sequencer signed before it heard of the revert.
        yield* Effect.promise(async () => {
          await chain.setBalance({ address: stateUpdate, value: 10n ** 18n })
          await chain.impersonateAccount({ address: stateUpdate })
          const revert = {
            account: stateUpdate,
            address: registry,
            abi: checkpointRegistryAbi,
            functionName: "revertTo",
            args: [genesis, 0n]
          }
          await chain.waitForTransactionReceipt({ hash: await wallet.writeContract(revert) })
        })
        for (const sign of [(line) => Effect.scoped(certify(keyFiles[2], line)), withRecord]) {
          yield* sign(requestFor({ parent: child.id, number: 12 }))
          const replacement = JSON.parse(yield* sign(requestFor({ parent: genesis, blockHash: toHex32(9n) })))
          yield* sign(requestFor({ parent: replacement.id, number: 12, blockHash: toHex32(9n) }))
          assert.include(
            (yield* Effect.flip(sign(requestFor({ parent: genesis })))).message,
            "has signed another block 8"
          )
        }

        const refusal = (keyFile: string, line: string) =>
          Effect.map(Effect.flip(certify(keyFile, line)), ({ message }) => message)
        assert.match(
          yield* refusal(keyFiles[2]!, certified.replace(`"signers":"13"`, `"signers":"1"`)),
          /was not signed: the signature does not verify/
        )
        yield* create(at("stranger.key"))
        assert.match(yield* refusal(at("stranger.key"), request), /is not in L1's current validator set/)
        writeFileSync(keyFiles[1]!, readFileSync(keyFiles[1]!, "utf8").slice(0, 20))
        assert.match(yield* refusal(keyFiles[1]!, request), /expected 0x and 64 hexadecimal digits/)
      })
  )
})
