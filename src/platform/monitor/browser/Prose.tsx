/**
 * A text of the program, in which commands and settings stand in backticks.
 */
export const Prose = ({ text }: { readonly text: string }) => <>{text.split(/`([^`]+)`/).map((part, i) => i % 2 === 0 ? part : <code key={i}>{part}</code>)}</>
