// @module-tag realtime
/** Every kind of proof system settles an update on every shape of node, with real processes and contracts. */
import { describe, it } from "@effect/vitest"
import { settles, systems } from "./settles.ts"

describe.each(["Groth16", "UltraHonk"])("%s", (name) => {
  it.live("settles on one host", () => settles(systems[name], false))
})

it.live("UltraHonk settles on several hosts with Postgres", () => settles(systems.UltraHonk, true), {
  tags: ["postgres"]
})
