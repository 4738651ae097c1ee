/**
 * Serves the pages of the installed manual, so that an alarm can link to the runbook of this very version.
 */
import { Effect, FileSystem } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import { join } from "node:path"
import { packageRoot } from "../process/Folders.ts"

const escaped = (text: string): string => text.replace(/[&<]/g, (sign) => sign === "&" ? "&amp;" : "&lt;")

const anchorOf = (heading: string): string => heading.toLowerCase().replace(/[^a-z\d -]/g, "").replaceAll(" ", "-")

/** The Markdown stays text. Only its headings get the anchors that links name. */
const asHtml = (markdown: string): string => {
  const text = escaped(markdown).replace(/^#+ (.+)$/gm, (line, heading) => `<b id="${anchorOf(heading)}">${line}</b>`)
  const head = `<meta charset="utf-8"><meta name="color-scheme" content="light dark"><title>lignum's manual</title>`
  return `<!doctype html><html lang="en">${head}<pre>${text}</pre></html>`
}

const missing = HttpServerResponse.text("The manual has no such page.\n", { status: 404 })

export const manualPath = "/docs/:part/:page"

export const answerManual = Effect.gen(function*() {
  const { page, part } = yield* HttpRouter.params
  const path = `${part}/${page}`
  if (!/^[a-z]+\/[a-z-]+\.md$/.test(path)) return missing
  const reading = (yield* FileSystem.FileSystem).readFileString(join(packageRoot, "docs", path))
  return yield* Effect.match(reading, {
    onSuccess: (text) => HttpServerResponse.html(asHtml(text)),
    onFailure: () => missing
  })
})
