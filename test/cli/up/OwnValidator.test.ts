// @module-tag realtime
import { expect, it } from "@effect/vitest"
import { Effect, Fiber, Logger } from "effect"
import { awaitValidator } from "../../../src/cli/up/ownValidator.ts"
import { serve } from "../../chains/link/servers.ts"
import { joinWith, whole } from "../../chains/link/whole.ts"
import { until } from "../../support/until.ts"

it.live("`up` has no verdict until the validator's published URL leads to it, and says so", () =>
  Effect.gen(function*() {
    const { port } = yield* serve({ "/join.json": whole })
    const proxy = yield* serve()
    const lines = []
    const logger = Logger.layer([Logger.make(({ message }) => void lines.push(String(message)))])
    const validator = { host: "127.0.0.1", port, url: proxy.url.replace("//", "//team:secret@") }
    const waiting = yield* Effect.forkScoped(Effect.provide(awaitValidator(validator, joinWith().registry), logger))
    const warning = yield* until("a warning", () => lines.find((line) => line.includes("does not reach")))
    expect(warning).toContain(`listens at 127.0.0.1:${port}, but this machine does not reach it at ${proxy.url}: `)
    expect(warning).not.toContain("secret")
    expect(waiting.pollUnsafe()).toBeUndefined()
    proxy.answers["/join.json"] = whole
    yield* Fiber.join(waiting)
  }))
