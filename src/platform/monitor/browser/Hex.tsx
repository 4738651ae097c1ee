/**
 * An address or a transaction on L1, in short. It links to the chain's block explorer, or else opens on a click.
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

export const proverName = (prover: string): string => devnetName(prover, chainId.value) ?? shortAddress(prover)

export const Hex = ({ kind, value }: { readonly kind: "address" | "prover" | "tx"; readonly value: string }) => {
  const isOpen = useSignal(false)
  const explorer = explorers[chainId.value]
  if (explorer !== undefined) {
    const href = `${explorer}/${kind === "tx" ? kind : "address"}/${value}`
    return <a class="hex" href={href} target="_blank" rel="noreferrer" title={value}>{shortAddress(value)}</a>
  }
  const open = () => {
    isOpen.value = true
  }
  // The button stays, so that the keyboard keeps its place.
  const short = kind === "prover" ? proverName(value) : shortAddress(value)
  return (
    <button
      type="button"
      class={isOpen.value ? "hex whole" : "hex"}
      title={value}
      aria-expanded={isOpen.value}
      onClick={open}
    >
      {isOpen.value ? value : short}
    </button>
  )
}
