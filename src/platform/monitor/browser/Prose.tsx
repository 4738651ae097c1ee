/**
 * A text of the program, in which commands and settings stand in backticks. Paths into the manual become links.
 */
import type { VNode } from "preact"

const manualPath = /\b(docs\/[a-z]+\/[a-z-]+\.md(?:#[a-z\d-]+)?)/

const withLinks = (text: string): ReadonlyArray<string | VNode> =>
  text.split(manualPath).map((part, i) => i % 2 === 0 ? part : <a key={i} href={part} target="_blank">{part}</a>)

export const Prose = ({ text }: { readonly text: string }): VNode => (
  <>{text.split(/`([^`]+)`/).map((part, i) => i % 2 === 0 ? withLinks(part) : <code key={i}>{part}</code>)}</>
)
