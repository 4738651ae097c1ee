/**
 * Keeps foreign text from acting on a terminal or a log. Any message may quote a prover, a peer, a ledger or a
 * provider. A line break there forges a line of the log, an escape code commands the terminal, and a bidirectional
 * control reorders an amount. The sources are too many to guard, so the code that prints a text cleans it.
 */

const controls = /[\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Bidi_Control}]+/gu

// oxlint-disable-next-line no-control-regex
const colours = /\u001b\[[\d;]*m/g

/** One line without colours, with a space in the place of control characters. */
export const plainText = (text: string): string => text.replace(colours, "").replace(controls, " ")

/**
 * Cleans a message of several lines, such as a compiler's. Indents the later lines, so that none looks like a new
 * message.
 */
export const plainParagraph = (text: string): string => {
  return text.split("\n").map(plainText).join("\n").replace(/\n {0,2}(?=.)/g, "\n  ")
}

/** Cleans each text in arrays and plain objects. A view calls this first, and adds its own colours afterwards. */
export const withPlainTexts = <A>(value: A): A => {
  if (typeof value === "string") return plainText(value) as A
  if (Array.isArray(value)) return value.map(withPlainTexts) as A
  if (typeof value !== "object" || value === null || Object.getPrototypeOf(value) !== Object.prototype) return value
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, withPlainTexts(each)])) as A
}

const layoutOrControl = new RegExp(`(${colours.source}|[\\n\\t])|${controls.source}?`, "gu")

/**
 * Writes control characters as `\u009b`, except for the line breaks, tabs and colours of a finished output. JSON keeps
 * its value, and needs this too: `JSON.stringify` leaves C1 and bidirectional controls as they are.
 */
export const escapeControls = (output: string): string =>
  output.replace(layoutOrControl, (control, layout: string | undefined) => {
    return layout ?? `\\u${control.charCodeAt(0).toString(16).padStart(4, "0")}`
  })
