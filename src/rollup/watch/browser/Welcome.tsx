/**
 * The top of the link's page, for a visitor: which rollup this is, what proving earns and needs, and how to join.
 */
import { useSignal } from "@preact/signals"
import type { VNode } from "preact"
import { useRef } from "preact/hooks"
import { ether, exactEther, gwei, shortAmount } from "../../../domain/AmountText.ts"
import { countOf } from "../../../domain/CountText.ts"
import { l1NameOf } from "../../../domain/DevelopmentChain.ts"
import { spanText } from "../../../domain/SpanText.ts"
import type { About } from "../../locate/About.ts"
import type { Status, Summary } from "../Status.ts"
import { windowText } from "../SummaryText.ts"
import { Locator } from "./Locator.tsx"

/** Returns the L2's name for the page's heading, such as "EVM chain 10" or "A CometBFT chain". */
const l2NameOf = ({ l2 }: About): string => {
  if (l2 === null) return "A rollup with its own sequencer"
  if (l2.chainId !== null) return `EVM chain ${l2.chainId}`
  return { evm: "An EVM chain", cometbft: "A CometBFT chain", command: "An existing chain" }[l2.kind]
}

/** Says what the rollup pays for proofs in a day, or gives its floor price if the traffic is unknown. */
const feesText = ({ price: { floorWei, gasPerDay, paidWei } }: Summary): string =>
  paidWei === null || gasPerDay === null
    ? `The rollup pays at least ${gwei(floorWei)} for each unit of prover gas.`
    : `At its recent traffic, the rollup pays ${shortAmount(paidWei * BigInt(Math.round(gasPerDay)))} a day for proofs.`

/** Says how many provers have earned anything in the window, and how much on average. */
const earningsText = (summary: Summary): string => {
  const earnings = summary.provers.map(({ earnedWei }) => earnedWei).filter((earned) => earned > 0n)
  const window = windowText(summary)
  if (earnings.length === 0 || window === undefined) return "No prover has earned anything recently."
  const mean = earnings.reduce((sum, earned) => sum + earned) / BigInt(earnings.length)
  const each = earnings.length === 1 ? "" : " each on average"
  return `In ${window}, ${countOf(earnings.length, "prover")} earned ${ether(mean)}${each}, before gas and machines.`
}

/**
 * Returns the command to join, with the link quoted for a shell. The link has the address by which the visitor has
 * reached this page.
 */
const joinCommandOf = ({ digest, fingerprint, isFingerprintValid }: About): string => {
  const current = digest === undefined ? `#${fingerprint}` : `#${fingerprint}-${digest}`
  const link = location.origin + location.pathname + (isFingerprintValid ? location.hash : current)
  return `lignum join '${link.replaceAll("'", "%27")}'`
}

/** Renders the `lignum join` command with a button that copies it. */
const JoinCommand = ({ command }: { readonly command: string }): VNode => {
  const code = useRef<HTMLElement>(null)
  const isCopied = useSignal(false)
  const copy = (): void => {
    getSelection()?.selectAllChildren(code.current!)
    // Browsers offer `navigator.clipboard` only over HTTPS, and many links have none.
    isCopied.value = document.execCommand("copy")
    setTimeout(() => (isCopied.value = false), 3_000)
  }
  return (
    <div class="field">
      <code ref={code}>{command}</code>
      <button type="button" onClick={copy}>{isCopied.value ? "Copied" : "Copy"}</button>
    </div>
  )
}

/** Renders what provers earn, the bond, and the command to join, which is hidden if the fingerprint is wrong. */
const Joining = ({ about, summary }: { readonly about: About; readonly summary: Summary | null }): VNode => (
  <section class="panel">
    <h2>Prove for this rollup</h2>
    <p>
      {summary === null
        ? "What a prover earns is unknown at the moment."
        : `${feesText(summary)} ${earningsText(summary)}`}
    </p>
    <p>
      A prover locks a bond of <b>{exactEther(BigInt(about.bond))}</b>, and gets it back {spanText(about.leaveDelay)}
      {" "}
      after it leaves. It also needs ether for gas, and an L1 provider. The command names the whole sum.
    </p>
    {about.isFingerprintValid !== false && (
      <>
        <JoinCommand command={joinCommandOf(about)} />
        <p class="note">
          <a href="docs/start/install.md">Install lignum</a>{" "}
          first, because the package of that name on npm is another project. Then run the command in an empty folder. It
          checks the rollup on L1, forecasts your profit, and asks before it locks the bond, as{" "}
          <a href="docs/prover/join.md">the guide</a> shows.
          {about.isFingerprintValid === null &&
            " The address that you opened has no fingerprint, so compare the part after # with the team's link."}
        </p>
      </>
    )}
  </section>
)

interface WelcomeProps {
  readonly about: About
  readonly status: Status
  /** Whether the figures in `status` are old. */
  readonly isOld: boolean
  /** Fetches the status at once. */
  readonly refresh: () => Promise<void>
}

/**
 * Renders the rollup's heading, a warning for a wrong fingerprint, the panel for joining and the transaction locator.
 */
export const Welcome = ({ about, isOld, refresh, status }: WelcomeProps): VNode => (
  <div class="welcome">
    <h2>{l2NameOf(about)}, settled on {l1NameOf(status.chainId)}</h2>
    {about.isFingerprintValid === false && (
      <p class="wrong-link blocked" role="alert">
        <strong>The fingerprint in this address is wrong.</strong>{" "}
        The link is cut off or out of date, or this is not the server of the rollup that you were sent to. Do not join
        with it. Get the link again from the rollup's team.
      </p>
    )}
    <div class="panels wide">
      <Joining about={about} summary={isOld ? null : status.rollup} />
      {about.locates !== null && <Locator takesHashes={about.locates === "hashes"} status={status} refresh={refresh} />}
    </div>
  </div>
)
