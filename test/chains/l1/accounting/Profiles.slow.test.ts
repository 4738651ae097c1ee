// @module-tag realtime
/** `lignum statement` behind each client's and plan's profile, alone and beside an archive. L1 is a STAND-IN. */
import { Effect } from "effect"
import { once } from "node:events"
import { readFileSync } from "node:fs"
import { createServer } from "node:http"
import { join } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { lastLine, lignumHere } from "../../../cli/lignum.ts"
import { behind } from "../clients/behind.ts"
import { clients, plans } from "../clients/profiles.ts"
import { account, answersOf } from "../logs/standInL1.ts"
import { chainOf, copyProverFolder } from "./inLittleMemory.ts"

const serve = async (chain, deployment, profile) => {
  const answers = answersOf(chain, deployment)
  const sound = ({ method, params = [] }) => Effect.sync(() => answers[method](...params))
  const ask = behind({ ...profile, rate: undefined }, sound, () => ({ number: chain.head, since: 0 }))
  const provider = { url: "", logRequests: 0 }
  const server = createServer(async (request, response) => {
    const body = JSON.parse(Buffer.concat(await request.toArray()))
    if (body.method === "eth_getLogs") provider.logRequests++
    const { failure, success } = await Effect.runPromise(Effect.result(ask(body)))
    const answer = failure ? { error: { code: failure.code, message: failure.reason } } : { result: success }
    response.writeHead(failure?.status ?? 200, { "content-type": "application/json" })
    response.end(JSON.stringify({ jsonrpc: "2.0", id: body.id, ...answer }))
  })
  await once(server.listen(0, "127.0.0.1"), "listening")
  onTestFinished(() => void server.close().closeAllConnections())
  return Object.assign(provider, { url: `http://127.0.0.1:${server.address().port}` })
}

it.for(Object.entries({ ...clients, ...plans }))("%s", { timeout: 300_000 }, async ([, profile]) => {
  const folder = copyProverFolder()
  const deployment = JSON.parse(readFileSync(join(folder, "join.json"), "utf8"))
  const days = profile.range?.most <= 10 ? 1 : 30
  const chain = chainOf(deployment, { days, every: 240 * days })
  const archive = await serve(chain, deployment, {})
  const provider = await serve(chain, deployment, profile)
  const flags = ["--config", join(folder, "prover.json"), "--account", account, "--days", `${days}`, "--json"]
  const statement = (...providers) =>
    lignumHere(["statement", ...flags, "--l1", providers.map(({ url }) => url).join()])
  const whole = lastLine(await statement(archive))
  expect(whole).toMatchObject({ reconciles: true, missing: [] })

  const alone = await statement(provider)
  if (profile.logs !== undefined) {
    expect([alone.code, alone.stdout]).toEqual([2, ""])
    expect(alone.stderr).toMatch(/logs/)
  } else {
    expect(lastLine(alone)).toMatchObject({ credited: whole.credited, reconciles: profile.states === undefined })
    const pages = Math.ceil(7_200 * days / Math.min(profile.range?.most ?? Infinity, 2_000))
    expect(provider.logRequests, "a page takes two requests").toBeLessThan(3 * pages)
  }
  expect(lastLine(await statement(provider, archive))).toEqual(whole)
})
