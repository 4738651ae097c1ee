/**
 * Serves the pages of the installed manual, so that an alarm can link to the runbook of this very version.
 */
import { Effect, FileSystem } from "effect"
import { HttpServerRequest, HttpServerResponse } from "effect/http"
import { join } from "node:path"
import { packageRoot } from "../process/Folders.ts"

const missing = HttpServerResponse.text("The manual has no such page.\n", { status: 404 })

/** The cache of rendered pages, by file. Anyone may request a page, so each is rendered only once. */
const rendered = new Map<string, string>()

export const manualPath = "/docs/*"

/** Handles a request for a page, an image or the style sheet of the manual. Answers 404 for anything else. */
export const answerManual = Effect.gen(function*() {
  // Loaded on demand, so that no start waits for the Markdown library.
  const { fileAt, renderPage, style, styleAddress } = yield* Effect.promise(() => import("./ManualPage.ts"))
  const [address = ""] = (yield* HttpServerRequest.HttpServerRequest).url.split("?")
  if (address === styleAddress) return HttpServerResponse.text(style, { contentType: "text/css" })
  const file = fileAt(address)
  if (file === undefined) return missing
  if (!file.endsWith(".md")) return yield* HttpServerResponse.file(join(packageRoot, file))
  const markdown = yield* (yield* FileSystem.FileSystem).readFileString(join(packageRoot, file))
  return HttpServerResponse.html(rendered.getOrInsertComputed(file, () => renderPage(file, markdown)))
}).pipe(Effect.orElseSucceed(() => missing))
