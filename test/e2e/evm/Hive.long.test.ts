// @module-tag realtime
/**
 * hive's test chain, which is part of geth's Go module, through real geth, the source `evm` and the native program.
 *
 * The chain has 595 blocks from Cancun on, of which 565 have Amsterdam.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Array, Effect } from "effect"
import { execFileSync } from "node:child_process"
import { readFileSync, rmSync } from "node:fs"
import { join } from "node:path"
import { Programs, until } from "../../../bench/chain/Programs.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { hasGo } from "../../support/go.ts"
import { hasRust } from "../../support/rust.ts"
import { buildGeth } from "./builds.ts"
import { sourceAt } from "./chain.ts"
import { startJudge } from "./Judge.ts"

/** Cancun begins with block 6, and Amsterdam with block 36. */
const heights = Array.range(6, 600)

const hiveFile = (name) => {
  const words = ["list", "-m", "-f", "{{.Dir}}", "github.com/ethereum/go-ethereum"]
  const module = execFileSync("go", words, { cwd: join(packageRoot, "examples/evm"), encoding: "utf8" })
  return join(module.trim(), "cmd/devp2p/internal/ethtest/testdata", name)
}

/** Outside of its development mode, geth would look for peers. */
const withoutPeers =
  "[Node.P2P]\nListenAddr = \"\"\nNoDial = true\nNoDiscovery = true\nMaxPeers = 0\nBootstrapNodes = []\nBootstrapNodesV5 = []\n"

const serveChain = Effect.gen(function*() {
  const programs = new Programs()
  yield* Effect.addFinalizer(() =>
    Effect.promise(() => programs.kill().then(() => rmSync(programs.folder, { recursive: true })))
  )
  const [port, enginePort] = yield* freePorts(2)
  const url = `http://127.0.0.1:${port}`
  const geth = [buildGeth(), "--datadir=chain", "--state.scheme=hash", "--gcmode=archive", "--cache=64"]
  programs.write("geth.toml", withoutPeers)
  yield* Effect.promise(async () => {
    await programs.run([...geth, "init", hiveFile("genesis.json")])
    await programs.run([...geth, "import", hiveFile("chain.rlp")])
    const alone = [
      "--config=geth.toml",
      "--networkid=1337",
      "--nodiscover",
      "--nat=none",
      "--ipcdisable",
      "--syncmode=full"
    ]
    programs.start("geth", [
      ...geth,
      ...alone,
      `--authrpc.port=${enginePort}`,
      "--http",
      "--http.api=eth,debug,web3",
      `--http.port=${port}`
    ])
    await until("geth", () => fetch(url))
  })
  return url
})

it.live.skipIf(!hasGo || !hasRust)(
  "the program accepts all blocks from Cancun to Amsterdam, in batches of 17",
  () =>
    Effect.gen(function*() {
      const source = yield* sourceAt(yield* serveChain)
      const judge = yield* startJudge
      const { config } = JSON.parse(readFileSync(hiveFile("genesis.json"), "utf8"))
      expect(config.amsterdamTime).toBeLessThan((yield* source.block(heights.at(-1))).timestamp)
      for (const batch of Array.chunksOf(heights, 17)) {
        const last = yield* source.block(batch.at(-1))
        const answer = yield* judge.prove(
          { genesis: { config }, allowWithdrawals: true },
          source,
          batch[0],
          last.height
        )
        expect(answer, `the batch from block ${batch[0]} on`).toMatchObject({ hash: last.hash })
      }
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)),
  { timeout: 3_600_000 }
)
