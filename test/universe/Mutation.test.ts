/** The mutants of `npm run universe -- --planted`. */
import { assert, test } from "@effect/vitest"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { planOf } from "./RandomPlan.ts"
import { allSites, sitesIn } from "./Mutation.ts"
import { Runner } from "./Runner.ts"
import { mutated, probed, root } from "./Site.ts"

const source = "function* é(a) { if (a < 2) yield* [1]; return a ? a >= 3 : 0 }"
const sites = sitesIn("a.ts", source)

test("each condition is negated once, and each effect is deleted", () => {
  assert.deepStrictEqual(sites.map((site) => mutated(source, site).slice(17, -2)), [
    "if (!(a < 2)) yield* [1]; return a ? a >= 3 : 0",
    "if (a < 2) void 0; return a ? a >= 3 : 0",
    "if (a < 2) yield* [1]; return !(a) ? a >= 3 : 0",
    "if (a < 2) yield* [1]; return a ? !(a >= 3) : 0"
  ])
})

test("probes tell which sites are executed, and change nothing", () => {
  const reached = []
  const run = new Function("onSiteReached", `return ${probed(source, sites)}`)((name) => reached.push(name))
  assert.deepStrictEqual([...run(0)], [1])
  assert.deepStrictEqual(reached, sites.slice(0, 3).map(({ name }) => name))
})

test("a mutant is found in its own process, and its file stays as it is", async () => {
  const file = "src/prover/roles/settler/Settler.ts"
  const before = readFileSync(join(root, file), "utf8")
  // Without its main loop, a settler settles nothing.
  const mutant = allSites([file]).filter(({ change }) => change === "deleted").sort((a, b) => b.end - b.start - (a.end - a.start))[0]
  const runner = new Runner({ mutant })
  const plan = { ...planOf(1), provers: [{ providers: 1, workers: 1, flags: false }], faults: [] }
  const { violation } = await runner.run(plan).finally(() => runner.stop())
  assert.match(violation?.detail ?? "", /the tip (stays|is) at block 0/, mutant.name)
  assert.strictEqual(readFileSync(join(root, file), "utf8"), before)
})
