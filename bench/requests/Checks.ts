/**
 * Counts the requests of the checks that a node makes beside its roles. They run in real time,
 * behind providers over HTTP.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect } from "effect"
import { createServer, request as forward, type Server } from "node:http"
import type { AddressInfo } from "node:net"
import { probeProvider } from "../../src/chains/l1/providers/ProviderNeeds.ts"
import { httpProvider } from "../../src/chains/l1/providers/HttpProvider.ts"
import { defaultParameters } from "../../src/domain/contracts/ProtocolParameters.ts"
import { clockCheck, contractsCheck } from "../../src/prover/checks/L1Checks.ts"
import { proverChecks } from "../../src/prover/checks/NodeChecks.ts"
import { providersCheck } from "../../src/prover/checks/ProvidersCheck.ts"
import type { World } from "../L1World.ts"
import { L1Client, openDaemonClient } from "../../src/chains/l1/L1Client.ts"

const countingProxy = (target: string, count: () => void) =>
  Effect.acquireRelease(
    Effect.callback<Server>((resume) => {
      const server = createServer((request, response) => {
        count()
        request.pipe(forward(target, { method: "POST", headers: request.headers }, (answer) => answer.pipe(response)))
      })
      server.listen(0, "127.0.0.1", () => resume(Effect.succeed(server)))
    }),
    (server) => Effect.sync(() => server.close().closeAllConnections())
  ).pipe(Effect.map((server) => `http://127.0.0.1:${(server.address() as AddressInfo).port}`))

/**
 * The requests of one round of the checks that repeat every ten minutes, of all checks at a start, and of its trials.
 */
export const countChecks = ({ deployment, l1, url: target }: World, providers: number) =>
  Effect.gen(function*() {
    let requests = 0
    const proxies = yield* Effect.replicateEffect(countingProxy(target, () => requests++), providers)
    const url = proxies as [string, ...Array<string>]
    const onL1 = Effect.provideService(L1Client, yield* openDaemonClient(url, deployment))
    // The connection is new, so this round includes the check of each provider's chain, as each later one does.
    for (const { look } of [clockCheck(url), ...proverChecks({ url }, deployment, l1.account)]) yield* onL1(look)
    const round = requests
    // The node checks the providers twice: before and beside the contracts.
    const each = providersCheck(url, deployment)
    for (const { look } of [each, each, contractsCheck(url, deployment, defaultParameters)]) yield* onL1(look)
    const start = requests
    const asker = { deployment, account: l1.account }
    for (const provider of url) yield* probeProvider(httpProvider(provider), asker)
    return { round, start, trials: requests - start }
  }).pipe(Effect.scoped, Effect.provide(NodeServices.layer))
