/**
 * The recommended configuration: led runs, a governor, and a refund that covers Amsterdam. On a testnet, it also has
 * amounts that a faucet can pay. A script gets it only with `--recommended`, so that its result stays the same.
 */
import type { PresentFork } from "../../chains/l1/PresentFork.ts"
import { isDevelopmentChain, isPublicTestnet } from "../../domain/DevelopmentChain.ts"
import { amsterdamDayOn } from "../../domain/fees/ForkGas.ts"

/** They replace the questions' usual answers. The team must answer one that is undefined. */
export type Suggestions = Readonly<Partial<Record<"governor" | "highest-base-fee" | "strangers", string | undefined>>>

/** The settlement fund's advance grows with the highest base fee, and a test rollup can wait for cheaper gas. */
export const suggestionsOn = (chainId: number | undefined): Suggestions => ({
  governor: undefined,
  strangers: "yes",
  ...chainId !== undefined && isPublicTestnet(chainId) && { "highest-base-fee": "20 gwei" }
})

/** A bond of test ether deters no one, however large it is. */
export const testnetBond: bigint = 10n ** 16n

interface ForkDecision {
  /** Fields of the section `market`. */
  readonly market: { readonly fork?: "Amsterdam" }
  /** Say why the refund does not cover Amsterdam. */
  readonly notes: ReadonlyArray<string>
}

const covered: ForkDecision = { market: {}, notes: [] }

const byHand = `write "fork": "Amsterdam" into the section \`market\` before you deploy`

const uncovered = (why: string): ForkDecision => ({
  market: {},
  notes: [`the refund does not cover the gas costs of the fork Amsterdam, ${why}`]
})

/** A development chain gets the refund of Ethereum, because a team practises there what it will deploy. */
export const decideFork = (chainId: number, l1: PresentFork, isRecommended: boolean): ForkDecision => {
  if (l1.fork === "Amsterdam" && !l1.isForkAssumed) return covered
  const day = amsterdamDayOn(chainId)
  const isLocal = isDevelopmentChain(chainId)
  if (isRecommended && (isLocal || day !== undefined)) return { market: { fork: "Amsterdam" }, notes: [] }
  if (isLocal || l1.isForkAssumed) return covered
  return uncovered(
    day === undefined
      ? `because lignum knows no date for it on chain ${chainId}. If it is scheduled there, ${byHand}`
      : `whose date on this chain is ${day}, because a script keeps its earlier result. ` +
        `Add --recommended, or ${byHand}`
  )
}
