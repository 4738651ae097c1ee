/**
 * Builds the sidebar from the manual's index, so that both always have the same groups in the same order.
 *
 * Each `##` heading becomes a group of the pages that its section links to. A list item with a label, such as
 * "- Examples: …", becomes a group inside it. So does a folder's own index, such as that of the specification.
 */
import { dirname } from "node:path"

export interface Item {
  readonly text: string
  readonly link?: string
  readonly collapsed?: boolean
  readonly items?: Array<Item>
}

/** Reads a gathered page, such as "docs/index.md". Its links begin at the site's root. */
type TextOf = (page: string) => string

export const itemOf = (page: string, textOf: TextOf): Item => ({
  text: /^# (.*)/m.exec(textOf(page))?.[1] ?? page,
  link: `/${page.replace(/(index)?\.md$/, "")}`
})

const pagesIn = (text: string): Array<string> => {
  const linked = Array.from(text.matchAll(/\]\(\/(?!source\/)([^)#]+\.md)/g), ([, page]) => page!)
  return [...new Set(linked)]
}

const withSubpages = (page: string, textOf: TextOf): Item => {
  const item = itemOf(page, textOf)
  if (!/^docs\/.+\/index\.md$/.test(page)) return item
  const subpages = pagesIn(textOf(page)).filter((each) => each !== page && dirname(each) === dirname(page))
  return { ...item, collapsed: true, items: subpages.map((each) => itemOf(each, textOf)) }
}

/** A page stands once in a section, where the section first links to it. */
const itemsOf = (section: string, textOf: TextOf): Array<Item> => {
  const unlisted = new Set(pagesIn(section))
  return section.split(/^(?=\S)/m).flatMap((part) => {
    const items = pagesIn(part).filter((page) => unlisted.delete(page)).map((page) => withSubpages(page, textOf))
    const label = /^- ([\w ]+): /.exec(part)?.[1]
    return label === undefined || items.length < 2 ? items : [{ text: label, collapsed: true, items }]
  })
}

export const sidebarOf = (textOf: TextOf): Array<Item> => {
  const [introduction, ...sections] = textOf("docs/index.md").split(/^## /m)
  const groups = sections.map((section, index) => ({
    text: section.split("\n", 1)[0]!,
    collapsed: index > 0,
    items: itemsOf(section, textOf)
  }))
  return [...itemsOf(introduction!, textOf), ...groups.filter(({ items }) => items.length > 0)]
}
