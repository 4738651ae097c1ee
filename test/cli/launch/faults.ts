/** An L1 that can fail, and the faults that a machine of `up` or `join` meets. */
import { Effect, Random, Semaphore } from "effect"
import { spawnSync } from "node:child_process"
import { once } from "node:events"
import { createServer as createHttpServer } from "node:http"
import { createServer } from "node:net"
import { parseGwei } from "viem"
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { until } from "../../support/until.ts"
import { descendants } from "../lignum.ts"
import { anvilAt, governor, hoodi } from "../up/team.ts"

/** Anvil with a block each half second, behind a provider that answers 503 while `isDown`. */
export const startFaultyL1 = Effect.gen(function*() {
  const { url: direct } = yield* Anvil.start({ port: 0, chainId: hoodi })
  const chain = anvilAt(direct)
  const state = { isDown: false, gwei: 1 }
  const provider = createHttpServer(async (request, response) => {
    try {
      const body = Buffer.concat(await request.toArray())
      if (state.isDown) return response.writeHead(503).end()
      const headers = { "content-type": "application/json" }
      response.writeHead(200, headers).end(await (await fetch(direct, { method: "POST", headers, body })).text())
    } catch {
      response.destroy()
    }
  })
  yield* Effect.promise(() => once(provider.listen(0, "127.0.0.1"), "listening"))
  yield* Effect.addFinalizer(() => Effect.sync(() => provider.close().closeAllConnections()))
  yield* Effect.promise(async () => {
    await chain.setAutomine(false)
    await chain.setNonce({ address: governor, nonce: 1 })
  })

  const [faucet] = yield* Effect.promise(() => chain.request({ method: "eth_accounts" }))
  const payouts = []
  const mining = yield* Semaphore.make(1)
  const mine = mining.withPermit(Effect.promise(async () => {
    // The faucet repeats a payment that a reorg has dropped.
    const nonce = await chain.getTransactionCount({ address: faucet, blockTag: "pending" })
    const fees = { maxFeePerGas: parseGwei("500"), maxPriorityFeePerGas: parseGwei("1") }
    if (payouts[nonce]) await chain.sendUnsignedTransaction({ from: faucet, nonce, ...fees, ...payouts[nonce] })
    await chain.setNextBlockBaseFeePerGas({ baseFeePerGas: parseGwei(`${state.gwei}`) })
    await chain.mine({ blocks: 1 })
  }))
  yield* mine
  yield* Effect.forkScoped(Effect.forever(Effect.delay(mine, "500 millis")))

  /** Replaces the newest blocks by empty ones, back to the last one with a transaction, and at most 12. */
  const dropLastPayment = mining.withPermit(Effect.promise(async () => {
    const head = Number(await chain.getBlockNumber())
    const isEmpty = async (depth) =>
      await chain.getBlockTransactionCount({ blockNumber: BigInt(head - depth + 1) }) === 0
    let depth = 1
    while (depth < Math.min(12, head - 1) && await isEmpty(depth)) depth++
    await chain.request({ method: "anvil_reorg", params: [depth, []] })
  }))
  const pay = (to: string, value: bigint): void => void payouts.push({ to, value })
  return Object.assign(state, { chain, dropLastPayment, pay, url: `http://127.0.0.1:${provider.address().port}` })
})

/** A command that is started again after each kill, as by a service manager. `text` has the output of all its runs. */
export const asService = Effect.fnUntraced(function*(machine, words: ReadonlyArray<string>) {
  const runs = [yield* machine.start(...words)]
  const current = () => runs.at(-1)
  const kill = Effect.gen(function*() {
    const { pid } = current().child
    const children = (yield* Random.nextBoolean) ? descendants(pid) : []
    yield* current().stop("SIGKILL")
    for (const child of children) yield* Effect.ignore(Effect.try(() => process.kill(child, "SIGKILL")))
  })
  const restart = Effect.map(Effect.suspend(() => machine.start(...words)), (run) => void runs.push(run))
  return { current, kill, restart, text: (): string => runs.map((run) => run.text()).join("") }
})

export const hasPrlimit: boolean = spawnSync("prlimit", ["--version"]).status === 0

/** A stand-in for a full disk that needs no root: no file of the command or of its children can grow. */
const limitFiles = (pid: number, size: string): void => {
  // A child that starts meanwhile has inherited the earlier limit.
  for (let pass = 0; pass < 2; pass++) {
    for (const each of [pid, ...descendants(pid)]) spawnSync("prlimit", ["--pid", `${each}`, `--fsize=${size}:`])
  }
}

const takePort = (port: number) =>
  Effect.acquireRelease(
    until(`port ${port} is free`, async () => {
      const server = createServer((socket) => socket.destroy())
      return await once(server.listen(port, "127.0.0.1"), "listening") && server
    }),
    (server) => Effect.sync(() => server.close())
  )

/** Each fault lasts for `pause`, and is over when its effect ends. */
export const faultsOf = (l1, service, ports: ReadonlyArray<number>, pause: Effect.Effect<void>) => {
  const during = (begin: () => void, end: () => void) => Effect.sync(begin).pipe(Effect.andThen(pause), Effect.map(end))
  const pid = (): number => service.current().child.pid
  return {
    kill: Effect.andThen(service.kill, service.restart),
    outage: during(() => l1.isDown = true, () => l1.isDown = false),
    spike: during(() => l1.gwei = 60, () => l1.gwei = 1),
    // The restart meets the expensive gas, and has `--yes`.
    "kill in a spike": Effect.gen(function*() {
      yield* service.kill
      l1.gwei = 60
      yield* service.restart.pipe(Effect.andThen(pause), Effect.andThen(pause))
      l1.gwei = 1
    }),
    reorg: l1.dropLastPayment,
    "taken port": Effect.gen(function*() {
      yield* service.kill
      const server = yield* takePort(yield* Random.choice(ports))
      yield* service.restart.pipe(Effect.andThen(pause), Effect.andThen(pause))
      server.close()
    }),
    "full disk": during(() => limitFiles(pid(), "0"), () => limitFiles(pid(), "unlimited"))
  }
}
