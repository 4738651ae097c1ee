/**
 * What histories begin with: one genesis block, a few validators, two proof systems.
 */
import { BlockNumber } from "../../../src/domain/Amount.ts"
import { BlockRef } from "../../../src/domain/Block.ts"
import { genesisCheckpoint } from "../../../src/domain/Checkpoint.ts"
import type { Address } from "../../../src/domain/Hash.ts"
import type { ProtocolParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { validatorKeyPairFrom } from "../../../src/domain/QuorumCertificate.ts"
import { start, type State } from "../../../src/domain/contracts/Settlement.ts"
import type { Candidate } from "../../../src/domain/contracts/Succession.ts"
import { blockAt } from "./Draws.ts"
import { validatorsOf } from "./History.ts"
import { mergingSystem, plainSystem } from "./Updates.ts"

/** Keys that validators can have. */
export const pairs = Array.from({ length: 7 }, (_, i) => validatorKeyPairFrom(`differential/${i}`))

const first = blockAt({ floors: [] }, 0)

export const genesis = genesisCheckpoint(
  new BlockRef({ number: BlockNumber.make(0), hash: first.hash }),
  first.stateRoot
)

/** The proof systems that state updates are deployed with. */
const bothSystems = new Map([[plainSystem, { bindsMergers: false }], [mergingSystem, { bindsMergers: true }]])

/** Contracts that can replace the state update at these addresses. */
export const candidatesAt = (
  addresses: ReadonlyArray<Address>,
  rules: ReadonlyArray<Candidate["rules"]> = []
): ReadonlyArray<Candidate> =>
  addresses.map((stateUpdate, i) => ({ stateUpdate, systems: bothSystems, ...rules[i] && { rules: rules[i] } }))

/** The state of a deployment. Times are L1 times in seconds. */
export const deployed = (
  parameters: ProtocolParameters,
  stateUpdate: Address,
  registryAt: bigint,
  stateUpdateAt: bigint,
  governor?: Address
): State =>
  start({
    parameters,
    genesis,
    governor,
    validators: validatorsOf(pairs, 0n).length,
    systems: bothSystems,
    stateUpdate,
    registryAt,
    stateUpdateAt
  })
