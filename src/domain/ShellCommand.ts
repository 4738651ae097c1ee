/**
 * Commands in messages. Operators paste them into a shell as they are.
 */

/** Puts a word in single quotes for a POSIX shell, unless all of its characters are safe. */
const quoted = (word: string): string => /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`

/** Writes a command in backticks. Quotes each word that a shell would split or expand. */
export const shellCommand = (...words: ReadonlyArray<string>): string => `\`${words.map(quoted).join(" ")}\``
