import { expect, it } from "vitest"
import { sidebarOf } from "../../../site/sidebar.ts"

const index = `# Manual

Begin with [the design](/docs/design.md).

## Prove

1. [Join](/docs/join.md), and read [its source](/source/src/join-ts.md).
2. [Leave](/docs/join.md#leave), or see
   [the rules](/docs/spec/index.md).

## Look it up

- Examples: [one](/examples/one/index.md),
  [two](/examples/two/index.md).
`

const texts = {
  "docs/index.md": index,
  "docs/spec/index.md": "# Rules\n[Prices](/docs/spec/prices.md) [Join](/docs/join.md)"
}
const outlineOf = ({ items, link, text }) => items === undefined ? link : { [text]: items.map(outlineOf) }

it("the site's sidebar has the index's groups, with each page once, in the index's order", () => {
  expect(sidebarOf((page) => texts[page] ?? "# Title").map(outlineOf)).toEqual([
    "/docs/design",
    { Prove: ["/docs/join", { Rules: ["/docs/spec/prices"] }] },
    { "Look it up": [{ Examples: ["/examples/one/", "/examples/two/"] }] }
  ])
})
