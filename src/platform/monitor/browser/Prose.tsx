/**
 * A text of the program, in which commands and settings stand in backticks. Paths into the manual become links.
 */
import type { VNode } from "preact"
import { splitAtLinks } from "./ManualLinks.ts"

/** Splits a text into plain parts, and links for the paths into the manual that it mentions. */
const withLinks = (text: string): ReadonlyArray<string | VNode> =>
  splitAtLinks(text).map((part, i) =>
    typeof part === "string" ? part : <a key={i} href={part.href} target="_blank">{part.text}</a>
  )

/** Renders a message with its backticked parts as code, and its paths into the manual as links. */
export const Prose = ({ text }: { readonly text: string }): VNode => (
  <>{text.split(/`([^`]+)`/).map((part, i) => i % 2 === 0 ? withLinks(part) : <code key={i}>{part}</code>)}</>
)
