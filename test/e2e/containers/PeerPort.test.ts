import { expect, it } from "vitest"
import { textOf } from "../documents/pages.ts"

it.each(["ops/compose/compose.yaml", "ops/kubernetes/node.yaml"])("%s takes peers at the manual's port", (file) => {
  const [, port] = /--first-peer \S+:(\d+)/.exec(textOf("docs/rollup/deployment.md"))
  expect(/LIGNUM_GOSSIP_LISTEN.*\/tcp\/(\d+)/.exec(textOf(file))[1]).toBe(port)
})
