/** A row of a table that a command prints about a rollup. */
export type Fact = readonly [name: string, value: string, note: string]
