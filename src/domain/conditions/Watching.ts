/**
 * Conditions of a rollup as a whole, which anyone can find on L1.
 */
export const watchingConditions = {} as const
