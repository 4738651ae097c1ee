/**
 * Names provers, and tells this node from the others.
 */
import { node } from "./Connection.ts"
import { Crown } from "../../../../platform/monitor/browser/Crown.tsx"
import { shortAddress } from "../../../../platform/monitor/browser/Format.ts"
import { Hex } from "../../../../platform/monitor/browser/Hex.tsx"

/** What a prover is called: by its address, or "this node". */
export const nameOf = (prover: string): string => prover === node.value?.account ? "this node" : shortAddress(prover)

/** A prover with its mark. */
export const Prover = ({ address, times = 1 }: { readonly address: string; readonly times?: number }) => (
  <span class="prover" title={address}>
    <Crown prover={address} /> {address === node.value?.account ? "this node" : <Hex kind="address" value={address} />}
    {times > 1 ? ` ×${times}` : ""}
  </span>
)
