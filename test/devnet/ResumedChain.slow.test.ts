// @module-tag realtime
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { createTestClient, http } from "viem"
import { httpProvider } from "../../src/chains/l1/providers/HttpProvider.ts"
import { probeProvider } from "../../src/chains/l1/providers/ProviderNeeds.ts"
import { putContracts, startL1 } from "../../src/devnet/Chain.ts"
import { defaultDevnet } from "../../src/devnet/DevnetConfig.ts"
import { prepareProofs } from "../../src/devnet/DevnetProofs.ts"
import { temporaryFolder } from "../e2e/examples/guideShell.ts"

it.live("a resumed devnet's L1 serves all that a node asks of a provider", () =>
  Effect.gen(function*() {
    const folder = yield* temporaryFolder
    const proofs = yield* prepareProofs(defaultDevnet)
    const start = Effect.flatMap(startL1(0, folder), (l1) => putContracts(l1, defaultDevnet, proofs))
    yield* Effect.scoped(Effect.flatMap(start, ({ url }) => {
      return Effect.promise(() => createTestClient({ mode: "anvil", transport: http(url) }).mine({ blocks: 100 }))
    }))
    const { deployment, url } = yield* start
    expect(yield* probeProvider(httpProvider(url), { deployment })).toEqual([])
  }).pipe(Effect.provide(NodeServices.layer)))
