/**
 * The ledger as one prover sees it. Its witnesses may be wrong under the right header, as those of a client that is
 * catching up.
 */
import { Effect } from "effect"
import type { LedgerSource } from "../../../src/chains/ledger/LedgerSource.ts"
import { Header } from "../../../src/domain/Block.ts"
import { BlockWitness } from "../../../src/domain/BlockWitness.ts"
import type { Run } from "./Node.ts"
import { faultsOf, hits, isActive, type LedgerFault } from "./Plan.ts"

type Ledger = LedgerSource["Service"]

/** The model's right witnesses have no data. `Machines.ts` fails on any other. */
const spoil = ({ data, header, parent }: BlockWitness, how: LedgerFault): BlockWitness =>
  how === "wrongParent"
    ? new BlockWitness({ header, data, parent: new Header({ ...parent, timestamp: parent.timestamp - 1n }) })
    : new BlockWitness({ header, parent, data: how })

export const ledgerOf = ({ journal, plan }: Run, prover: number, honest: Ledger): Ledger => ({
  ...honest,
  witness: (number) =>
    Effect.map(honest.witness(number), (witness) => {
      const fault = faultsOf(plan, "LedgerWrong").findLast((each) => hits(each, prover) && isActive(each, journal.now))
      return fault === undefined ? witness : spoil(witness, fault.how)
    })
})
