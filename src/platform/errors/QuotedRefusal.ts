/**
 * Quotes the answer with which a server or a proxy refuses a request. Often only that answer gives the cause.
 */
import { excerpt } from "./Excerpt.ts"
import { withoutKeysOf } from "./MaskedUrl.ts"

/**
 * Returns the first `<title>` or `<h1>` of an HTML error page, which says what failed, or else the page without its
 * tags. Returns a body that does not begin with `<` unchanged.
 */
const gistOf = (body: string): string =>
  /^\s*</.test(body) ? /<(?:title|h1)[^<>]*>([^<]*)/i.exec(body)?.[1] ?? body.replace(/<[^<>]*>/g, " ") : body

/**
 * Returns a summary, followed by the server's own words if it has sent any.
 *
 * @param url of the request. The server may repeat its password or API key, which the quote leaves out.
 */
export const quoteRefusal = (summary: string, body: string, url: string): string => {
  const words = excerpt(gistOf(withoutKeysOf(url, body)))
  return words === "" ? summary : `${summary}: ${words}`
}
