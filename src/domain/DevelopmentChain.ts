/**
 * Tells chains for trying out from those with real money.
 */

/** Chain ids of L1s that run on a developer's machine: the defaults of anvil and of geth. */
const developmentChains: ReadonlyArray<number> = [31_337, 1_337]

/** Whether a chain is for trying out, so that nothing on it has a value. */
export const isDevelopmentChain = (chainId: number): boolean => developmentChains.includes(chainId)
