/**
 * What the user docs of a release show keeps working. `surface.txt` lists it. What is new need not be listed at once,
 * but before a release. This adds it, and never removes a line:
 *
 *     LIGNUM_TEST_SURFACE=add npm run -s units -- test/e2e/promises/Surface
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { isDocumented } from "./documented.ts"
import { surface } from "./surface.ts"

const list = join(import.meta.dirname, "surface.txt")

const howToAdd = "LIGNUM_TEST_SURFACE=add npm run -s units -- test/e2e/promises/Surface"

it.live("every command, flag, field, route, metric, condition, export and type of the list still exists", () =>
  Effect.gen(function*() {
    const offered = yield* surface
    const promised = new Set(readFileSync(list, "utf8").split(/\r?\n/).filter((line) => line !== ""))
    const added = [...offered].filter((line) => !promised.has(line) && isDocumented(line))
    if (process.env["LIGNUM_TEST_SURFACE"] === "add")
      writeFileSync(list, `${[...promised, ...added].toSorted().join("\n")}\n`)
    else if (added.length > 0) console.warn(`surface.txt lacks ${added.length} new entries. To add them: ${howToAdd}`)

    const gone = [...promised].filter((line) => !offered.has(line))
    const advice = "The user docs of a release show these, so bring them back. If users gain from the removal, " +
      "delete the lines from surface.txt, and give the upgrade step in CHANGELOG.md."
    assert.isEmpty(gone, `${advice}\n${gone.join("\n")}\n`)
  }).pipe(Effect.provide(NodeServices.layer)))
