/**
 * Finds the links into the manual in a program's text.
 */

/** Matches a path into the manual, and the quoted heading before it. */
const mention = /(?:"([^"]+)" (?:in|of) )?\b(docs\/[a-z]+\/[a-z-]+\.md)(#[a-z\d-]+)?/g

export interface ManualLink {
  readonly text: string
  readonly href: string
}

/** Converts a Markdown heading into its URL fragment: "Led runs" becomes `#led-runs`. */
const anchorOf = (heading: string): string => `#${heading.toLowerCase().replace(/[^\w -]/g, "").replaceAll(" ", "-")}`

/** Splits a text into plain parts and links. A link leads to the section that the text names. */
export const splitAtLinks = (text: string): ReadonlyArray<string | ManualLink> => {
  const parts: Array<string | ManualLink> = []
  let end = 0
  for (const { 0: whole, 1: heading, 2: file, 3: anchor, index } of text.matchAll(mention)) {
    const href = `${file}${anchor ?? (heading === undefined ? "" : anchorOf(heading))}`
    parts.push(text.slice(end, index), { text: whole, href })
    end = index + whole.length
  }
  return [...parts, text.slice(end)]
}
