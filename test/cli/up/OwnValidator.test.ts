// @module-tag realtime
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { checkOtherValidators, listenerOf, tryOutUrl } from "../../../src/cli/up/ownValidator.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { serve } from "../../chains/link/servers.ts"
import { whole } from "../../chains/link/whole.ts"

it.for([
  ["http://team.example:4700", {}, "0.0.0.0", 4700],
  ["http://localhost:4700", {}, "127.0.0.1", 4700],
  ["https://team.example", {}, "127.0.0.1", 4600],
  ["https://team.example:8443/rollup", {}, "127.0.0.1", 4600],
  ["https://team.example", { host: "10.0.0.2", port: 80 }, "10.0.0.2", 80]
])("the validator of %s with the flags %j listens at %s:%i", ([url, chosen, host, port]) => {
  expect(listenerOf(url, chosen)).toEqual({ url, host, port })
})

it.live("the validator's port and URL are tried out before it runs", () =>
  Effect.gen(function*() {
    const [port] = yield* freePorts(1)
    const other = yield* serve({ "/join.json": whole })
    const trial = (changes) =>
      Effect.scoped(tryOutUrl({ host: "127.0.0.1", port, url: `http://127.0.0.1:${port}`, ...changes }))
    yield* trial({})
    expect((yield* Effect.flip(trial({ port: other.port }))).message).toContain(`port ${other.port}`)
    const { message } = yield* Effect.flip(trial({ url: other.url.replace("//", "//team:secret@") }))
    expect(message).toContain(`but this machine does not reach it at ${other.url}: another server answers there`)
    expect(message).not.toContain("secret")
  }))

it.live("a machine without a validator needs another that answers, and names the key that it lacks", () =>
  Effect.gen(function*() {
    const [port] = yield* freePorts(1)
    const silent = { url: `http://team:secret@127.0.0.1:${port}` }
    const other = yield* serve({ "/join.json": whole })
    yield* checkOtherValidators({ registry: whole.registry, validators: [silent, other] })
    const { message } = yield* Effect.flip(checkOtherValidators({ registry: "0xOther", validators: [silent, other] }))
    expect(message).toContain(`none answers at http://127.0.0.1:${port}, ${other.url}`)
    expect(message).toContain("restore its key as validator.key")
  }))
