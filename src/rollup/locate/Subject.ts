/**
 * Reads what a person asks about: the hash of a transaction or of a block, or a block's number. Pure.
 */
export type Subject = { readonly hash: string } | { readonly height: number }

export const subjectForms = "the hash of a transaction or a block, or a block's number such as 217"

/** An explorer's URL ends with a hash, or with a block's number, and may have a query or a fragment after it. */
const explorerForm = /^https?:\/\/[^\s?#]*\/(?:((?:0x)?[\da-f]{64})|blocks?\/(\d+))(?:\/[a-z_-]*)?(?:[?#]\S*)?$/i

/** A hash may lack its `0x`. */
const hashForm = /^(?:0x)?([\da-f]{64})\/?$/i

/** As a receipt or an explorer writes it. */
const heightForm = /^#?(\d+|\d{1,3}(?:[,_]\d{3})+|0x[\da-f]+)$/i

/** Parses a hash or a block number. Returns undefined if the text is neither. */
export const parseSubject = (given: string): Subject | undefined => {
  const [, hashInUrl, heightInUrl] = explorerForm.exec(given.trim()) ?? []
  const text = hashInUrl ?? heightInUrl ?? given.trim()
  const [, digits] = hashForm.exec(text) ?? []
  if (digits !== undefined) return { hash: `0x${digits.toLowerCase()}` }
  const height = Number(heightForm.exec(text)?.[1]?.replace(/[,_]/g, ""))
  return Number.isSafeInteger(height) ? { height } : undefined
}
