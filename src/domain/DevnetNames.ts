/**
 * The names of a devnet's provers. They use anvil's accounts 1 to 8, so a page needs no configuration to call them as
 * the terminal does. Pages import this file, so it imports nothing.
 */

const anvilChain = 31_337

const accounts: ReadonlyArray<string> = [
  "0x70997970c51812dc3a010c7d01b50e0d17dc79c8",
  "0x3c44cdddb6a900fa2b585dd299e03d12fa4293bc",
  "0x90f79bf6eb2c4f870365e785982e1f101e93b906",
  "0x15d34aaf54267db7d7c367839aaf71a00a2c6a65",
  "0x9965507d1a55bcc2695c58ba16fb37d819b0a4dc",
  "0x976ea74026e726554db657fa54763abd0c3a0aa9",
  "0x14dc79964da2c08b23698b3d3cc7ca32193d9955",
  "0x23618e81e3f5cdf7f54c3d65f7fbc0abf5b21e8f"
]

/** Returns a devnet prover's index from 0, or -1 for another account. */
export const devnetIndex = (prover: string): number => accounts.indexOf(prover.toLowerCase())

/** Returns a devnet prover's name, such as "prover-1". Undefined for other accounts, and on other chains. */
export const devnetName = (prover: string, chainId: number = anvilChain): string | undefined => {
  const index = chainId === anvilChain ? devnetIndex(prover) : -1
  return index < 0 ? undefined : `prover-${index + 1}`
}

/** Replaces each devnet prover's address in a text with its name, like "prover-1". Changes nothing on other chains. */
export const withDevnetNames = (text: string, chainId?: number): string =>
  text.replace(/0x[0-9a-f]{40}\b/gi, (prover) => devnetName(prover, chainId) ?? prover)
