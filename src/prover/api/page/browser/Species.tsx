/**
 * Labels provers, and distinguishes this node from the others.
 */
import { node } from "./NodeStream.ts"
import { Crown } from "../../../../platform/monitor/browser/Crown.tsx"
import { devnetName } from "../../../../domain/DevnetNames.ts"
import { chainId, Hex, proverName } from "../../../../platform/monitor/browser/Hex.tsx"

/** Returns the label of this node's own prover: its devnet name, or else "this node". */
const ownName = (prover: string): string => devnetName(prover, chainId.value) ?? "this node"

/** Returns a prover's label: its name on a devnet, its address, or "this node". */
export const nameOf = (prover: string): string => prover === node.value?.account ? ownName(prover) : proverName(prover)

/** A prover with its mark. */
export const Prover = ({ address, times = 1 }: { readonly address: string; readonly times?: number }) => (
  <span class="prover" title={address}>
    <Crown prover={address} />{" "}
    {address === node.value?.account ? ownName(address) : <Hex kind="prover" value={address} />}
    {times > 1 ? ` ×${times}` : ""}
  </span>
)
