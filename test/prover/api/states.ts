/** States of a node, as its API tells them. */
import type { NodeState } from "../../../src/prover/api/NodeState.ts"
import { BlockNumber, ProverGas, ProverPrice } from "../../../src/domain/Amount.ts"
import { prover, ref } from "../../domain/builders.ts"

const ether = 10n ** 18n

/** A node that has just started. */
export const startingState: NodeState = {
  node: { account: prover(1), version: "1.2.3", chainId: 1, startedAt: 0, roles: [], alarms: [] },
  chain: null,
  work: null,
  settling: null,
  price: null,
  earnings: null,
  peers: null,
  forest: { blocks: [], proofs: [], heaviest: [], updates: [] }
}

/** A node at work, at second 100: a block every ten seconds, the last one nine. */
export const state: NodeState = {
  node: {
    ...startingState.node,
    roles: [{ name: "settler", state: "running", restarts: 2, lastFailure: "a \"quoted\"\nfailure" }],
    alarms: [{
      code: "AccountLow",
      severity: "warning",
      message: "the account has little left",
      cure: "Send ether.",
      since: 90_000
    }]
  },
  chain: {
    head: ref(9),
    provenTo: ref(7),
    tip: ref(5),
    l1Block: 50,
    checkpoints: [{ number: BlockNumber.make(6), registeredAt: 70_000 }],
    waiting: 1
  },
  work: {
    hosts: [{ name: "a", slots: 2, busy: 1, draining: false }],
    running: [{ kind: "block", block: BlockNumber.make(8), host: "a", stage: "proving", fraction: 0.5, since: 95_000 }],
    elsewhere: [{ prover: prover(2), from: BlockNumber.make(8), to: BlockNumber.make(9) }],
    waiting: 4,
    quarantined: 0,
    idle: null
  },
  settling: {
    activity: "waiting for more blocks",
    waits: true,
    until: null,
    phase: "race",
    phaseEndsAt: null,
    holder: null,
    redundancy: null,
    sending: null
  },
  price: {
    block: BlockNumber.make(9),
    price: ProverPrice.make(2_000n),
    reservationPrice: ProverPrice.make(1_000n),
    signal: 1,
    unproven: ProverGas.make(64_000n),
    flagging: null
  },
  earnings: {
    expected: 0n,
    credited: 5n * ether,
    claimable: 3n * ether,
    claimed: 2n * ether,
    claiming: "the credit is too small",
    balance: ether,
    audit: { l1Block: 50, agrees: true, reason: null }
  },
  peers: {
    connected: [{ id: "peer", direction: "outbound", score: 10 }],
    registered: [prover(1), prover(2)],
    fetched: 3,
    given: 2
  },
  forest: {
    blocks: [5, 6, 7, 8, 9].map((number) => ({
      number: BlockNumber.make(number),
      hash: ref(number).hash,
      at: 10_000 * number,
      proverGas: ProverGas.make(16_000n),
      fees: 1n
    })),
    proofs: [],
    heaviest: [],
    updates: []
  }
}
