/** Makes batches that only call contracts of the largest size, and measures what `lignum-sp1` needs to execute them. */
import { Array, Effect, Schedule, Stream } from "effect"
import { spawn } from "node:child_process"
import { createWriteStream, globSync, readFileSync, statSync } from "node:fs"
import { join } from "node:path"
import { createInterface } from "node:readline"
import { pipeline } from "node:stream/promises"
import { concat, getContractAddress, pad, sha256, size, slice, toHex, zeroAddress } from "viem"
import { askWithParts, WitnessParts } from "../../../src/proofs/command/MissingParts.ts"
import { partsFrom } from "../../../src/prover/witnesses/LedgerParts.ts"
import { partFinder } from "../../../src/rollup/validator/PartServer.ts"
import { temporaryFolder } from "../examples/guideShell.ts"
import { sourceAt, startChain } from "../evm/chain.ts"
import { staticCall } from "../evm/costlyWork.ts"
import { limitAccounts, nextBlock, usualTerms } from "../evm/limits.ts"
import { buildBlock } from "../evm/randomBlocks.ts"
import { signed } from "../evm/signing.ts"
import { assemble } from "../evm/transactions.ts"
import { startDrivenChain } from "../op-stack/DrivenChain.ts"
import { opEvmOn } from "../op-stack/inVm.ts"
import { alloc } from "../op-stack/traffic.ts"
import { childOf, genesis, hashOf } from "./headers.ts"
import { makeKeys } from "./tools.ts"

const codeBytes = 65_536
const callsInTransaction = 1_000

/** Each takes 100 million gas, and a transaction has at most 2^32. */
const createdInTransaction = 40

const addressOf = (number) => toHex(number, { size: 20 })
const template = addressOf(0x7e00)
const factory = addressOf(0xfac0)
const callerOf = (index) => addressOf(0xca0000 + index)
const contract = (code) => ({ balance: "0x0", nonce: "0x1", code })

/** Each copy of the template ends with its own address, so that no two have the same hash. */
const creation = assemble(
  codeBytes,
  0,
  0,
  template,
  "EXTCODECOPY",
  "ADDRESS",
  codeBytes - 32,
  "MSTORE",
  codeBytes,
  0,
  "RETURN"
)
const create = [size(creation), 0, 0, "CREATE", "POP"]

const accountsFor = (callers) => ({
  ...limitAccounts,
  [template]: contract(`0x00${"5b".repeat(codeBytes - 1)}`),
  [factory]: contract(assemble("CALLDATASIZE", 0, 0, "CALLDATACOPY", Array.replicate(create, createdInTransaction))),
  ...Object.fromEntries(Array.makeBy(callers, (caller) => {
    const targetOf = (i) => getContractAddress({ from: factory, nonce: BigInt(1 + caller * callsInTransaction + i) })
    return [
      callerOf(caller),
      contract(assemble(Array.makeBy(callsInTransaction, (i) => staticCall(targetOf(i), "PUSH0"))))
    ]
  }))
})

const addBlock = (geth, transactions) =>
  Effect.promise(async () => {
    const next = await nextBlock(geth.client)
    await buildBlock(
      geth,
      await Promise.all(
        transactions.map((each, i) => signed({ ...usualTerms(next), nonce: next.nonce + BigInt(i), ...each }))
      )
    )
  })

/** A chain under Amsterdam whose last blocks each have so many transactions of about 3 million gas. */
export const largestOfEvm = Effect.fnUntraced(function*({ blocks, transactions }) {
  const geth = yield* startChain({
    alloc: accountsFor(transactions),
    forks: { amsterdamTime: 0 },
    gasLimit: 50e9,
    writeTimeout: 3_600
  })
  const creations = Array.replicate({ to: factory, data: creation, gas: 2n ** 32n - 1n }, 5)
  for (
    let created = 0;
    created < transactions * callsInTransaction;
    created += creations.length * createdInTransaction
  ) {
    yield* addBlock(geth, creations)
  }
  const source = yield* sourceAt(geth.url)
  const first = (yield* source.finalHeight) + 1
  const calls = Array.makeBy(transactions, (caller) => ({ to: callerOf(caller), gas: 2n ** 24n }))
  for (let block = 0; block < blocks; block++) yield* addBlock(geth, calls)
  const keys = geth.programs.at("keys")
  makeKeys(keys, "evm", "--quick", "--genesis", geth.programs.at("genesis.json"))
  return { keys, kind: "evm", source, first, last: first + blocks - 1 }
})

/**
 * The program holds the parts of all blocks together, so their number does not matter. Each transaction has 2.6 million
 * gas.
 */
export const largestOfOpEvm = Effect.fnUntraced(function*({ transactions }) {
  const targets = Array.makeBy(transactions * callsInTransaction, (i) => addressOf(0xf00000 + i))
  const codeOf = (target) => concat([`0x00${"5b".repeat(24_576 - 21)}`, target])
  const callers = Array.chunksOf(targets, callsInTransaction).map((own) =>
    assemble(own.map((target) => staticCall(target, "PUSH0")))
  )
  const accounts = [
    ...targets.map((target) => [target, contract(codeOf(target))]),
    ...callers.map((code, i) => [callerOf(i), contract(code)])
  ]
  const chain = yield* startDrivenChain({ ...alloc, ...Object.fromEntries(accounts) })
  // The program starts after the genesis.
  yield* chain.makeBlock([])
  const { number } = yield* chain.makeBlock(callers.map((_, i) => ({ to: callerOf(i), gas: 3_000_000n })))
  yield* chain.finalize
  return { ...yield* opEvmOn(chain), first: Number(number), last: Number(number) }
})

const readOrEmpty = (path) => {
  try {
    return readFileSync(path, "utf8")
  } catch {
    return ""
  }
}

/** The MiB of a process and its descendants that the kernel cannot drop. SP1 keeps the program's memory in /dev/shm. */
const memoryOf = (pid) => {
  const own = [...readOrEmpty(`/proc/${pid}/status`).matchAll(/Rss(?:Anon|Shmem):\s+(\d+)/g)].map(([, kib]) =>
    kib / 1_024
  )
  const children = childrenOf(pid).map(memoryOf)
  return [...own, ...children].reduce((sum, each) => sum + each, 0)
}

const childrenOf = (pid) =>
  globSync(`/proc/${pid}/task/*/children`).flatMap((file) => readOrEmpty(file).match(/\d+/g) ?? [])

/** Asks the command as a node does. In the quick mode, it completes the witness and executes the program. */
const prove = Effect.fnUntraced(function*(keys, request) {
  const start = Effect.sync(() => spawn("lignum-sp1", ["serve"], { cwd: keys, stdio: ["pipe", "pipe", "inherit"] }))
  const child = yield* Effect.acquireRelease(start, ({ stdin }) => Effect.sync(() => stdin.end()))
  let peakMemory = 0
  const sample = Effect.sync(() => peakMemory = Math.max(peakMemory, Math.round(memoryOf(child.pid))))
  yield* Effect.forkScoped(Effect.repeat(sample, Schedule.spaced("200 millis")))
  child.stdin.write(`{ "request": "start" }\n${JSON.stringify({ id: 1, request: "prove", ...request })}\n`)
  const answer = yield* Effect.promise(async () => {
    for await (const line of createInterface(child.stdout))
      if (/"(done|invalid|failed|missing)"/.test(line)) return JSON.parse(line)
  })
  return { answer, peakMemory }
}, Effect.scoped)

const statementOf = (parent, header) => {
  const amounts = [toHex(BigInt(header.proverFees), { size: 12 }), toHex(BigInt(header.proverGasUsed), { size: 8 })]
  const work = pad(slice(sha256(concat([hashOf(header), zeroAddress, ...amounts])), 0, 31))
  return { from: hashOf(parent), to: hashOf(header), work, leaves: [{ prover: zeroAddress }] }
}

export const executeAsNode = Effect.fnUntraced(function*({ first, keys, kind, last, source }) {
  const [before, ...blocks] = yield* Effect.forEach(Array.range(first - 1, last), source.block)
  const { hash, inbox, stateRoot } = blocks.at(-1)
  const gas = Number(blocks.reduce((sum, block) => sum + block.gas, 0n))
  const parent = genesis(before.stateRoot, before.hash)
  const header = { ...childOf(parent, { gas, stateRoot, transactionsRoot: hash }), ...inbox && { inbox } }
  const folder = yield* temporaryFolder
  const [file, parts, output] = ["witness", "parts", "proof"].map((name) => join(folder, name))
  const chunks = yield* Stream.toAsyncIterableEffect(source.witness(blocks))
  yield* Effect.promise(() => pipeline(chunks, createWriteStream(file)))
  const statement = statementOf(parent, header)
  const attempt = (witness) =>
    Effect.map(prove(keys, { statement, output, witness }), (run) => run.answer.missing ? run.answer : run)
  const run = yield* askWithParts({ parent, header, data: { source: kind }, file }, parts, attempt, () => Effect.void)
    .pipe(
      Effect.provideService(
        WitnessParts,
        partsFrom({ witnessParts: (_, hashes) => partFinder(source.part)({ address: "" }, hashes) })
      )
    )
  return { ...run, gas, fileBytes: statSync(file).size }
}, Effect.scoped)
