/**
 * An address or a transaction on L1, in short. It links to the chain's block explorer, or else opens and closes on a
 * click.
 */
import { signal, useSignal } from "@preact/signals"
import { shortAddress } from "./Readable.ts"
import { devnetName } from "../../../domain/DevnetNames.ts"

/** The page sets L1's chain id once it is known. */
export const chainId = signal(0)

/** By chain id: Ethereum, Sepolia and Hoodi. */
const explorers: Readonly<Record<number, string>> = {
  1: "https://etherscan.io",
  11_155_111: "https://sepolia.etherscan.io",
  560_048: "https://hoodi.etherscan.io"
}

/** Returns a prover's name on the devnet, or else its shortened address. */
export const proverName = (prover: string): string => devnetName(prover, chainId.value) ?? shortAddress(prover)

/** Shows a shortened address or transaction hash. It links to the block explorer, or else expands on a click. */
export const Hex = ({ kind, value }: { readonly kind: "address" | "prover" | "tx"; readonly value: string }) => {
  const isOpen = useSignal(false)
  const explorer = explorers[chainId.value]
  if (explorer !== undefined) {
    const href = `${explorer}/${kind === "tx" ? kind : "address"}/${value}`
    return <a class="hex" href={href} target="_blank" rel="noreferrer" title={value}>{shortAddress(value)}</a>
  }
  const toggle = (): void => {
    isOpen.value = !isOpen.value
  }
  // The whole value stands beside the button, so that a click on it selects it for copying.
  return (
    <>
      <button type="button" class="hex" title={value} aria-expanded={isOpen.value} onClick={toggle}>
        {kind === "prover" ? proverName(value) : shortAddress(value)}
      </button>
      {isOpen.value && <code class="hex whole">{value}</code>}
    </>
  )
}
