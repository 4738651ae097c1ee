import { plainText } from "./PlainText.ts"

/** Shortens foreign text, which may be a whole web page, to 300 visible characters. */
export const excerpt = (text: string): string => plainText(text).replace(/\s+/g, " ").trim().slice(0, 300)
