/** `npm run -s picture`: plays the tour in tmux, and saves its screen as the README's picture. */
import { Effect } from "effect"
import { execFileSync } from "node:child_process"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { until } from "../../support/until.ts"

const tmux = (...words) => execFileSync("tmux", ["-u", "-L", `lignum-${process.pid}`, ...words], { encoding: "utf8" })
const sees = (pattern) =>
  Effect.runPromise(
    until(`the screen shows ${pattern}`, () => pattern.test(tmux("capture-pane", "-p")), { within: "10 minutes" })
  )

const colours = { 31: "#ff7b72", 32: "#7ee787", 33: "#f2cc60", 34: "#79c0ff", 35: "#d2a8ff", 36: "#56d4dd" }
const cell = { width: 9, height: 20 }

const afterCode = (style, code) => {
  if (code === 0) return {}
  return code >= 30 && code <= 39 ? { ...style, colour: colours[code] } : code < 30 ? { ...style, weight: code } : style
}

/** Each word has its own position, because fonts differ in the widths of symbols. */
const toSvg = (lines) => {
  let style = {}
  const texts = lines.flatMap((line, row) => {
    let column = 0
    return line.split("\u001b[").flatMap((part, i) => {
      const [, codes, text] = i === 0 ? [part, undefined, part] : /^([\d;]*)m(.*)/.exec(part)
      style = codes?.split(";").map(Number).reduce(afterCode, style) ?? style
      const look = `fill="${style.colour ?? (style.weight === 2 ? "#9198a1" : "#e6edf3")}"${
        style.weight === 1 ? ` font-weight="bold"` : ""
      }`
      const start = column
      column += text.length
      return Array.from(text.matchAll(/[!-~]+( [!-~]+)*|[^\s!-~]+/g), ({ 0: words, index }) => {
        const place = `x="${(start + index + 2) * cell.width}" y="${(row + 1.5) * cell.height}" textLength="${
          words.length * cell.width
        }"`
        return `<text ${place} ${look}>${words.replaceAll("&", "&amp;").replaceAll("<", "&lt;")}</text>`
      })
    })
  })
  const size = `width="${84 * cell.width}" height="${(lines.length + 1.5) * cell.height}"`
  return `<svg xmlns="http://www.w3.org/2000/svg" ${size} font-family="Menlo,Consolas,'DejaVu Sans Mono',monospace" font-size="15">
<rect ${size} rx="8" fill="#161b22"/>
${texts.join("\n")}
</svg>
`
}

tmux("new-session", "-d", "-x", "80", "-y", "28", "-c", packageRoot, "env -u NO_COLOR npm run tour")
try {
  await sees(/Act 2[^]*┏━{11}\d[^]*makes a final proof +█/)
  const screen = tmux("capture-pane", "-p", "-e").trimEnd().split("\n")
  writeFileSync(
    join(packageRoot, "docs/images/devnet.svg"),
    toSvg(screen.slice(screen.findIndex((line) => line.includes("lignum tour"))))
  )
} finally {
  tmux("send-keys", "C-c")
}
