/**
 * Tells chains for trying out from those with real money.
 */

/** Chain ids of L1s that run on a developer's machine: the defaults of anvil and of geth. */
const developmentChains: ReadonlyArray<number> = [31_337, 1_337]

/** Whether a chain is for trying out, so that nothing on it has a value. */
export const isDevelopmentChain = (chainId: number): boolean => developmentChains.includes(chainId)

/** Sepolia and Hoodi. `DevelopmentOnly.sol` has the same ids. */
const publicTestnets: ReadonlyArray<number> = [11_155_111, 560_048]

/** Whether a chain is one of Ethereum's public testnets, which are the only public chains that take mock proofs. */
export const isPublicTestnet = (chainId: number): boolean => publicTestnets.includes(chainId)

/** Whether the chain is neither a development chain nor Sepolia or Hoodi, so that its ether is taken to have value. */
export const hasRealMoney = (chainId: number): boolean => !isDevelopmentChain(chainId) && !isPublicTestnet(chainId)

const l1Names: Readonly<Record<number, string>> = { 1: "Ethereum", 11_155_111: "Sepolia", 560_048: "Hoodi" }

/** Names an L1 for people, as in "settled on Sepolia". */
export const l1NameOf = (chainId: number): string =>
  l1Names[chainId] ?? `${isDevelopmentChain(chainId) ? "development chain" : "chain"} ${chainId}`
