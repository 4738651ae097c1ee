/**
 * Plain words for those of the schema library.
 */

const plainWords: ReadonlyArray<readonly [RegExp, string]> = [
  [/^an integer$/, "a whole number"],
  [/^a value with a length of at least 1$/, "a value that is not empty"],
  [/^a value with a length of (.*)/, "$1 entries"],
  [/^a value greater than or equal to/, "at least"],
  [/^a value less than or equal to/, "at most"],
  [/^a string matching the RegExp/, "a text of the pattern"],
  [/^a string representing a bigint$/, "a whole number"],
  [/^a string representing a finite number$/, "a number"],
  [/(?<=\b\d+)n\b/g, ""]
]

/** Rewords what a check of the library expects. Other texts stay as they are. */
export const inPlainWords = (expected: string): string => {
  return plainWords.reduce((text, [words, plain]) => text.replace(words, plain), expected)
}
