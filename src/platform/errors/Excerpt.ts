/** Shortens foreign text to one readable line. Control characters could forge lines of the log, or take over the operator's terminal. */
export const excerpt = (text: string): string => text.replace(/[\s\p{Cc}]+/gu, " ").trim().slice(0, 300)
