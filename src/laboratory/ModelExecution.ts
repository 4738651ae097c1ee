/**
 * What a transaction of the model's L1 does: `step`, with what its proof or certificate verifies to.
 */
import { Result } from "effect"
import type { Address } from "../domain/Hash.ts"
import { Leaf } from "../domain/Proof.ts"
import { type Event, type State, step } from "../domain/contracts/Settlement.ts"
import type { Emission } from "../domain/contracts/Emission.ts"
import type { Refusal } from "../domain/contracts/Refusal.ts"
import { keysOnL1, modelProofOf } from "./ModelProofs.ts"
import type { ModelCall } from "./ModelTransaction.ts"

/** The base fee in a price of gas. The block's builder gets the rest: a tip of a tenth of the base fee. */
export const baseFeeOf = (gasPrice: bigint): bigint => gasPrice - gasPrice / 11n

/** The L1 block that executes a call. */
interface Surroundings {
  /** L1 time in seconds. */
  readonly timestamp: bigint
  readonly baseFee: bigint
}

type CallOf<Kind extends ModelCall["kind"]> = Extract<ModelCall, { readonly kind: Kind }>

const updateEvent = ({ systems }: State, { update }: CallOf<"update">, baseFee: bigint) => {
  const { ancestry, checkpoints, mergers, proof, statement: { from, leaves }, submitter, system, tooFew } = update
  const end = leaves[leaves.length - 1]!.blockHash
  const continued = checkpoints[checkpoints.length - 1]?.blockHash
  // Without ancestry the path is empty, and END is the checkpoint's own block.
  const path = continued === undefined || continued === end ? [] : [end, ...ancestry, continued]
  return {
    _tag: "SubmitUpdate",
    update: { system, submitter, tooFew, from: from.hash, leaves, mergers, checkpoints },
    proofHolds:
      proof === modelProofOf({ system, keys: keysOnL1(systems, system), from: from.hash, leaves, mergers, path }),
    baseFee
  } as const
}

const redundantEvent = ({ systems }: State, { redundant }: CallOf<"redundant">) => {
  const { mergers, proof, provers, system, transition } = redundant
  const { from, leaves } = transition
  const own = leaves.map((leaf, i) => new Leaf({ ...leaf, prover: provers[i] ?? leaf.prover }))
  const keys = keysOnL1(systems, system)
  return {
    _tag: "SubmitRedundant",
    redundancy: {
      transition,
      system,
      provers,
      mergers
    },
    proofHolds: proof === modelProofOf({ system, keys, from: from.hash, leaves: own, mergers, path: [] })
  } as const
}

/** The call as `step` takes it; none where it calls nothing. Certificates are what `signatureHolds` says. */
const eventFor = (
  call: ModelCall,
  sender: Address,
  { baseFee, timestamp }: Surroundings,
  state: State,
  signatureHolds: (call: CallOf<"checkpoint">) => boolean
): Event | undefined => {
  const by = { sender, at: timestamp }
  switch (call.kind) {
    case "update":
      return { ...by, ...updateEvent(state, call, baseFee) }
    case "redundant":
      return { ...by, ...redundantEvent(state, call) }
    case "announce":
      return { ...by, _tag: "AnnounceRevert" }
    case "revert":
      return { ...by, _tag: "RevertUnproven", fallback: call.fallback, oldest: call.oldest }
    case "claim":
      return { ...by, _tag: "Claim", account: call.account, refused: false }
    case "flag":
      return { ...by, _tag: call.petition ? "Petition" : "Flag" }
    case "book":
      return { ...by, _tag: "Book", prover: call.prover }
    case "checkpoint":
      return {
        ...by,
        _tag: "RegisterCheckpoint",
        checkpoint: call.checkpoint,
        certificate: call.certificate,
        signatureHolds: signatureHolds(call)
      }
    case "install":
      return { ...by, _tag: "InstallSuccessor" }
    case "join":
      return { ...by, _tag: "RegisterProver", value: state.parameters.bond }
    case "leave":
      return { ...by, _tag: "Deregister" }
    case "fund":
      return { ...by, _tag: "Fund", amount: call.amount }
    case "payDebts":
      return { ...by, _tag: "PayDebts", blocks: call.blocks }
    case "endow":
      return { ...by, _tag: "Endow", amount: call.amount }
    case "fundSettlement":
      return { ...by, _tag: "FundSettlement", amount: call.amount }
    case "lapse":
      return { ...by, _tag: "Lapse" }
    case "nothing":
      return undefined
  }
}

/** Runs a call against a state; what is refused changes nothing. */
export const execute = (
  state: State,
  call: ModelCall,
  sender: Address,
  block: Surroundings,
  signatureHolds: (call: CallOf<"checkpoint">) => boolean
): Result.Result<{ readonly state: State; readonly effects: ReadonlyArray<Emission> }, Refusal> => {
  const event = eventFor(call, sender, block, state, signatureHolds)
  return event === undefined ? Result.succeed({ state, effects: [] }) : step(state, event)
}

/** A refusal as nodes read it: the custom error with its arguments. */
export const errorOf = ({ args, error }: Refusal): string => `${error}(${args.join(", ")})`
