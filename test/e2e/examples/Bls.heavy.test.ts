// @module-tag realtime
/**
 * The rollup of the guide settles on BN254, and then moves to BLS12-381 as the example's README says. All proofs are
 * real.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { cpSync, symlinkSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { createPublicClient, decodeFunctionData, http } from "viem"
import { plainCall } from "../../../src/chains/l1/Calls.ts"
import { stateUpdateAbi as abi } from "../../../src/chains/l1/contracts/abi.ts"
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { until } from "../../support/until.ts"
import { blocksIn, textOf } from "../documents/pages.ts"
import { guideShell, temporaryFolder } from "./guideShell.ts"
import { blocksOf } from "../documents/guideBlocks.ts"

const example = { folder: "bls12-381" }
const within = "10 minutes"
const bn254 = [0x06, 0x07, 0x08]

const jsonIn = (page) =>
  blocksIn(page).filter(({ language }) => language === "json").map(({ text }) => JSON.parse(text))
const calleesOf = ({ calls = [], to }) => [Number(to), ...calls.flatMap(calleesOf)]

/** Puts the first block's point C in the place of A, so that only the pairing fails. Three words precede the points. */
const forged = (proof) => {
  const words = proof.slice(2).match(/.{64}/g)
  return `0x${words.toSpliced(3, 4, ...words.slice(15, 19)).join("")}`
}

it.live("ST-10: a running rollup leaves BN254, and L1 refuses a forged proof", () =>
  Effect.gen(function*() {
    const folder = yield* temporaryFolder
    const [l1, api, ledger] = yield* freePorts(3)
    const local = (page) =>
      textOf(page).replaceAll(/\b(8545|8080|8081)\b/g, (port) => ({ 8545: l1, 8080: api, 8081: ledger })[port])
        .replaceAll("node_modules/lignum/", packageRoot)
    const guide = local("docs/rollup/your-own-rollup.md")
    const readme = local(`examples/${example.folder}/README.md`)
    const { build, decide, install } = blocksOf("examples/bls12-381/README.md", readme)
    const { run, said, start } = yield* guideShell(readme, folder)
    const write = (name, ...parts) => writeFileSync(join(folder, name), JSON.stringify(Object.assign({}, ...parts)))
    const chain = createPublicClient({ transport: http((yield* Anvil.start({ port: l1, chainId: 31_337 })).url) })
    const updates = () => chain.getContractEvents({ abi, eventName: "StateUpdated", fromBlock: 0n })
    const precompilesOf = ({ transactionHash }) =>
      Effect.promise(() =>
        chain.request({ method: "debug_traceTransaction", params: [transactionHash, { tracer: "callTracer" }] }).then(
          calleesOf
        )
      )
    yield* Effect.addFinalizer(({ _tag }) => Effect.sync(() => _tag === "Failure" && console.error(said())))

    const [rollup, prover] = jsonIn(guide)
    const [nextRollup, nextProver] = jsonIn(readme)
    const slower = { blockTime: "15 seconds", settling: { blocksPerUpdate: 2, maxBlocks: 4 } }
    symlinkSync(join(packageRoot, "node_modules"), join(folder, "node_modules"))
    cpSync(join(packageRoot, "examples/counter/counter.circom"), join(folder, "counter.circom"))
    writeFileSync(join(folder, "rollup.ts"), local("examples/counter/rollup.ts"))
    write("rollup.json", rollup, slower)
    write("prover.json", prover)
    yield* run(`umask 077
      ${guide.match(/^echo .*/gm).join("\n")}
      lignum keys build --circuit counter.circom --max-headers 1 --directory keys
      lignum validator create --key-file validator.key > validator.json
      lignum deploy --config rollup.json
      lignum register --config prover.json`)
    yield* start("node rollup.ts")
    const add = () => fetch(`http://127.0.0.1:${api}`, { method: "POST", body: "1000" }).then(({ ok }) => ok)
    yield* until("the sequencer takes a number", Effect.tryPromise(add), { within })
    for (let i = 0; i < 200; i++) yield* Effect.promise(add)
    const [first] = yield* Effect.scoped(Effect.andThen(
      start("lignum node --config prover.json"),
      until("a block settles on BN254", updates, { holds: (all) => all.length > 0, within })
    ))
    expect(yield* precompilesOf(first)).toEqual(expect.arrayContaining(bn254))

    const present = () => fetch(`http://127.0.0.1:${api}`).then((answer) => answer.json())
    yield* until("the three blocks that the check needs", present, { holds: ({ block }) => block >= 3, within })
    // For development keys, the check would only warn of a lax verifier.
    const { stdout: checks } = yield* run(build)
    expect(checks).toMatch(/✓ (\d+) of \1 checks passed/)
    write("rollup.json", rollup, slower, nextRollup)
    yield* run(decide)
    write("prover.json", prover, nextProver)
    const before = (yield* Effect.promise(updates)).length
    yield* start("lignum node --config prover.json")
    yield* until("it settles during the timelock", updates, { holds: (all) => all.length > before, within })
    yield* run(install)
    const later = yield* until(
      "two updates settle on BLS12-381",
      async () => (await updates()).filter(({ address }) => address !== first.address),
      {
        holds: (all) => all.length >= 2,
        within
      }
    )
    for (const update of later) {
      const called = yield* precompilesOf(update)
      expect([called.includes(0x0f), called.filter((each) => bn254.includes(each))]).toEqual([true, []])
    }

    yield* Effect.promise(async () => {
      const { transactionHash: hash } = later.at(-1)
      const { blockNumber, from: account, input, to } = await chain.getTransaction({ hash })
      const { args: [update], functionName } = decodeFunctionData({ abi, data: plainCall(input) })
      const send = (proof) =>
        chain.simulateContract({
          abi,
          account,
          address: to,
          functionName,
          args: [{ ...update, proof }],
          blockNumber: blockNumber - 1n
        })
      await send(update.proof)
      await expect(send(forged(update.proof))).rejects.toThrow("ProofInvalid")
    })
  }).pipe(Effect.provide(NodeServices.layer)))
