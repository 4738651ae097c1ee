/**
 * Random histories of calls to the contracts. A history follows from its seed; most calls are good, many are good but
 * for one thing, and their times fall on, right before and right after the moments at which a rule begins to say
 * something else.
 */
import { Result } from "effect"
import { BlockRef } from "../../../src/domain/Block.ts"
import { Checkpoint, QuorumCertificate } from "../../../src/domain/Checkpoint.ts"
import { type Address, zeroAddress } from "../../../src/domain/Hash.ts"
import { quorumOf, type ValidatorKeyPair } from "../../../src/domain/QuorumCertificate.ts"
import { type Event, type State, step } from "../../../src/domain/contracts/Settlement.ts"
import type { Outcome } from "../../../src/domain/contracts/Emission.ts"
import type { Candidate } from "../../../src/domain/contracts/Succession.ts"
import { payeeOf } from "../../../src/domain/contracts/Vault.ts"
import { generationOf } from "../../../src/domain/contracts/Registry.ts"
import { rulesOf } from "../../../src/domain/contracts/MarketRules.ts"
import { isRegistered } from "../../../src/domain/contracts/Provers.ts"
import { type SeededRandom, seededRandom } from "../../../src/devnet/ledger/SeededRandom.ts"
import {
  accounts,
  anyone,
  blockAt,
  caller,
  type Draft,
  everybody,
  leadOf,
  nextLedTime,
  nextTime,
  number,
  pick,
  provable,
  refuses,
  totalsAt,
  weighted
} from "./Draws.ts"
import { drawRedundancy, drawRevert, drawUpdate } from "./Updates.ts"

/** A call, and what its certificate was made for: a dropped hand-over before it makes a good one bad. */
export interface Scripted {
  readonly event: Event
  /**
   * Set where the event carries a certificate: the validator set that signs, and whether what it signs is the call's
   * own digest.
   */
  readonly signing?: { readonly epoch: bigint; readonly genuine: boolean }
}

/** Whether a certificate's signature holds when its call comes. */
export const signatureHolds = (state: State, { signing }: Scripted): boolean =>
  signing !== undefined && signing.genuine && signing.epoch === state.registry.epoch

/** Validator sets by epoch, of a few validators each: a history's hand-overs go from one to the next. */
export const validatorsOf = (
  pairs: ReadonlyArray<ValidatorKeyPair>,
  epoch: bigint
): ReadonlyArray<ValidatorKeyPair> => {
  const size = 1 + Number(epoch % 3n)
  const first = Number(epoch) % (pairs.length - size)
  return pairs.slice(first, first + size)
}

type Kind = Event["_tag"]

/** How often each call is tried, once a history is on its way. */
const weights: ReadonlyArray<readonly [number, Kind]> = [
  [17, "RegisterCheckpoint"],
  [26, "SubmitUpdate"],
  [13, "SubmitRedundant"],
  [4, "AnnounceRevert"],
  [5, "RevertUnproven"],
  [6, "RegisterProver"],
  [5, "Deregister"],
  [4, "Withdraw"],
  [6, "Fund"],
  [4, "Endow"],
  [3, "FundSettlement"],
  [5, "Claim"],
  [2, "PayOutTo"],
  [2, "PayDebts"],
  [2, "Lapse"],
  [12, "Flag"],
  [5, "Petition"],
  [1, "NameSender"],
  [1, "Book"],
  [2, "HandOver"],
  [2, "NameSuccessor"],
  [1, "InstallSuccessor"]
]

/**
 * The same later in a history. Little can be proven after a verifier is switched off, so that comes late. Some refusals
 * take several decisions.
 */
const lateWeights = ({ office, registry: { governor = zeroAddress }, systems }: State): typeof weights => [
  ...weights,
  ...(governor === zeroAddress ? [] : [[5, "NameGovernor"], [5, "AcceptGovernor"]] as const),
  [governor === zeroAddress ? 1 : 8, "AnnounceEarlyRevert"],
  office.named !== undefined
    ? [4, "InstallSuccessor"]
    : office.predecessors.length > 0
    ? [8, "NameSuccessor"]
    : [0, "NameSuccessor"],
  ...(systems.size === 0
    ? [[20, "AnnounceRevert"], [20, "RevertUnproven"]] as const
    : [[systems.size === 1 ? 8 : 2, "SwitchOff"] as const])
]

/** The first calls of a history: without them, little else can happen. */
const early: ReadonlyArray<readonly [number, Kind]> = [
  [5, "RegisterProver"],
  [3, "Fund"],
  [2, "Endow"],
  [1, "FundSettlement"],
  [4, "RegisterCheckpoint"]
]

const earlyCalls = 9

/** The call that keeps led runs going. A leader meets a deputy only after several of them. */
const ledCall = (draft: Draft): Kind => {
  const { office: { bookings = [] }, provers: { order }, vault } = draft.state
  // Stretches get their refund and their top-ups only from a fund that has money (RW-14).
  if (vault.settlementFund === 0n && draft.random.chance(1, 3)) return "FundSettlement"
  if (order.length < 3) return "RegisterProver"
  if (bookings.length < order.length - draft.random.integer(3)) return "Book"
  return provable(draft).length === 0 ? "RegisterCheckpoint" : "SubmitUpdate"
}

const drawSigners = (random: SeededRandom, validators: number, epoch: bigint) => {
  const all = (1n << BigInt(validators)) - 1n
  const quorum = random.choose(quorumOf(validators), validators).reduce(
    (bits, index) => bits | (1n << BigInt(index)),
    0n
  )
  const good = random.chance(1, 2) ? all : quorum
  return weighted(random, [
    [26, () => ({ signers: good, signing: { epoch, genuine: true } })],
    [1, () => ({ signers: good, signing: { epoch, genuine: false } })],
    [1, () => ({ signers: good, signing: { epoch: epoch === 0n ? 1n : epoch - 1n, genuine: true } })],
    [1, () => ({ signers: random.chance(1, 2) ? 0n : good & (good - 1n), signing: { epoch, genuine: true } })],
    [1, () => ({ signers: good | (1n << BigInt(validators)), signing: { epoch, genuine: true } })]
  ])()
}

const certified = (draft: Draft) => {
  const { registry: { epoch, validators } } = draft.state
  const { signers, signing } = drawSigners(draft.random, validators, epoch)
  // The bytes are filled in where there are keys.
  return {
    certificate: new QuorumCertificate({ signers, signature: "0x" }),
    signatureHolds: signing.genuine && signing.epoch === epoch,
    signing
  }
}

/** Mostly the account that has a role, if there is one. */
const mostly = ({ random }: Draft, holder: Address = zeroAddress): Address => {
  return holder !== zeroAddress && random.chance(2, 3) ? holder : caller(random)
}

const decider = (draft: Draft): Address => mostly(draft, draft.state.registry.governor)

const drawCheckpoint = (draft: Draft): Checkpoint => {
  const { checkpoints, random, state: { registry: { floor, headId }, tip } } = draft
  const head = checkpoints.find(({ id }) => id === headId)!
  const least = Math.max(head.number, floor)
  const at = (height: number, parent = head.id) => {
    const { hash, stateRoot } = blockAt(draft, height)
    const { fees, gas } = totalsAt(draft, height)
    return new Checkpoint({
      parent,
      number: number(height),
      blockHash: hash,
      stateRoot,
      totalProverFees: fees,
      totalProverGas: gas
    })
  }
  const gone = checkpoints.find(({ number, parent }) => parent === headId && number > least)
  const next = () => at(least + 1 + random.integer(random.chance(1, 3) ? 6 : 2))
  return weighted(random, [
    [24, next],
    [2, () => at(least)],
    [1, () => at(least + 2_049 + random.integer(2))],
    [1, () => at(random.chance(1, 2) ? head.number : tip.number)],
    [1, () => at(least + 1, pick(random, checkpoints).id)],
    // One that a revert took back, if there is one: else one that was registered long ago.
    [gone === undefined ? 2 : 8, () => gone ?? pick(random, checkpoints)]
  ])()
}

const drawHandOver = (draft: Draft, pairs: ReadonlyArray<ValidatorKeyPair>): Scripted => {
  const { at, random, state } = draft
  const { signing, ...signed } = certified(draft)
  const next = validatorsOf(pairs, state.registry.epoch + 1n).map(({ publicKey }) => ({
    key: publicKey,
    possessionHolds: true
  }))
  const validators = weighted(random, [
    [8, () => next],
    [1, () => []],
    [1, () => [...next, next[0]!]],
    [1, () => next.with(next.length - 1, { ...next[next.length - 1]!, possessionHolds: false })],
    [1, () => Array.from({ length: 65 }, () => next[0]!)]
  ])()
  return {
    event: { _tag: "HandOver", sender: decider(draft), at, validators, validUntil: drawExpiry(draft), ...signed },
    signing
  }
}

/** The last L1 time at which a decision of the validators can be carried out. */
const drawExpiry = ({ at, random }: Draft): bigint =>
  random.chance(1, 12) ? at - 1n - random.below(1_000n) : at + random.below(1_000n)

const drawSuccessor = (draft: Draft): Scripted => {
  const { at, candidates, random, state: { office } } = draft
  const { signing, ...signed } = certified(draft)
  const used = candidates.filter(({ stateUpdate }) =>
    stateUpdate === office.stateUpdate || office.predecessors.includes(stateUpdate)
  )
  const candidate = pick(random, used.length > 0 && random.chance(1, 2) ? used : candidates)
  const successor = weighted<Candidate | Address | undefined>(random, [
    [8, candidate],
    [2, undefined],
    [1, pick(random, accounts)]
  ])
  return {
    event: { _tag: "NameSuccessor", sender: decider(draft), at, successor, validUntil: drawExpiry(draft), ...signed },
    signing
  }
}

const drawSwitchOff = (draft: Draft): Scripted => {
  const { at, random, state: { office, systems: inOffice } } = draft
  const { signing, ...signed } = certified(draft)
  const { stateUpdate, systems } = office.named !== undefined && random.chance(1, 3)
    ? office.named
    : { stateUpdate: office.stateUpdate, systems: inOffice }
  const system = systems.size > 0 && random.chance(3, 4) ? pick(random, [...systems.keys()]) : 1 + random.integer(3)
  return {
    event: {
      _tag: "SwitchOff",
      sender: decider(draft),
      at,
      stateUpdate: random.chance(1, 15) ? pick(random, accounts) : stateUpdate,
      system,
      validUntil: drawExpiry(draft),
      ...signed
    },
    signing
  }
}

const drawAmount = (random: SeededRandom): bigint =>
  weighted(random, [
    [8, () => random.below(4n * 10n ** 18n)],
    [2, () => random.below(1000n)],
    [1, () => 0n],
    [1, () => random.below(1n << 80n)],
    [1, () => (1n << 80n) - 1n + random.below(2n)]
  ])()

/** A call of a kind; none where it would make no sense at all now. */
const draw = (draft: Draft, kind: Kind, pairs: ReadonlyArray<ValidatorKeyPair>): Scripted | undefined => {
  const { at, random, state } = draft
  const sender = caller(random)
  const only = (event: Event | undefined): Scripted | undefined => event === undefined ? undefined : { event }
  switch (kind) {
    case "RegisterCheckpoint": {
      const { signing, ...signed } = certified(draft)
      return { event: { _tag: kind, sender, at, checkpoint: drawCheckpoint(draft), ...signed }, signing }
    }
    case "HandOver":
      return drawHandOver(draft, pairs)
    case "NameSuccessor":
      return drawSuccessor(draft)
    case "InstallSuccessor":
      return only({ _tag: kind, sender, at })
    case "SwitchOff":
      return drawSwitchOff(draft)
    case "NameGovernor":
      return only({ _tag: kind, sender: decider(draft), at, next: anyone(random), validUntil: drawExpiry(draft) })
    case "AcceptGovernor":
      return only({ _tag: kind, sender: mostly(draft, state.registry.pendingGovernor), at })
    case "SubmitUpdate":
      return only(drawUpdate(draft))
    case "SubmitRedundant":
      return only(drawRedundancy(draft))
    case "AnnounceRevert":
      return only({ _tag: kind, sender, at })
    case "AnnounceEarlyRevert": {
      const near = (number: number) => random.chance(7, 8) ? number : Math.abs(number + pick(random, [-1, 1]))
      const decision = { tipNumber: near(state.tip.number), generation: near(generationOf(state.registry)) }
      return only({ _tag: kind, sender: decider(draft), at, ...decision, validUntil: drawExpiry(draft) })
    }
    case "RevertUnproven":
      return only(drawRevert(draft))
    case "RegisterProver": {
      const { bond } = state.parameters
      return only({
        _tag: kind,
        sender,
        at,
        value: random.chance(9, 10) ? bond : pick(random, [0n, bond - 1n, bond + 1n])
      })
    }
    case "Deregister":
      return only({
        _tag: kind,
        sender: random.chance(4, 5) && state.provers.order.length > 0
          ? pick(random, state.provers.order).prover
          : sender,
        at
      })
    case "Withdraw": {
      const leaving = [...state.provers.leaving]
      const due = leaving.filter(([, unlocksAt]) => unlocksAt <= at)
      const from = due.length > 0 && random.chance(2, 3) ? due : leaving
      const prover = random.chance(4, 5) && from.length > 0 ? pick(random, from)[0] : pick(random, everybody)
      return only({ _tag: kind, sender, at, prover, refused: refuses(prover) })
    }
    case "Fund":
    case "Endow":
      return only({ _tag: kind, sender, at, amount: drawAmount(random) })
    case "FundSettlement":
      // Often about one refund, so that the fund runs dry within an update.
      return only({
        _tag: kind,
        sender,
        at,
        amount: random.chance(1, 2) ? random.below(10n ** 17n) : drawAmount(random)
      })
    case "Claim": {
      const owed = [...state.vault.accounts].filter(([, { credit }]) => credit > 0n).map(([account]) => account)
      const account = random.chance(4, 5) && owed.length > 0 ? pick(random, owed) : pick(random, everybody)
      return only({ _tag: kind, sender, at, account, refused: refuses(payeeOf(state.vault, account)) })
    }
    case "PayDebts":
      return only({ _tag: kind, sender, at, blocks: random.integer(40) })
    case "PayOutTo": {
      const account = pick(random, everybody)
      const payee = payeeOf(state.vault, account)
      // No one can send from the zero address.
      return only({
        _tag: kind,
        sender: payee !== zeroAddress && random.chance(4, 5) ? payee : sender,
        at,
        account,
        receiver: anyone(random)
      })
    }
    case "Lapse":
      return only({ _tag: kind, sender, at })
    case "NameSender":
      return only({ _tag: kind, sender: leadOf(draft)?.leader ?? sender, at, account: caller(random) })
    case "Book": {
      const prover = random.chance(5, 6) && state.provers.order.length > 0
        ? pick(random, state.provers.order).prover
        : anyone(random)
      const own = prover === zeroAddress ? sender : pick(random, [prover, state.office.senders?.get(prover) ?? prover])
      return only({ _tag: kind, sender: random.chance(7, 8) ? own : sender, at, prover })
    }
    case "Petition":
    case "Flag": {
      const known = [...state.vault.accounts].filter(([account, { reputation }]) =>
        account !== zeroAddress && reputation.updates > 0
      )
      const active = known.filter(([account, { reputation }]) =>
        reputation.updates >= state.parameters.minUpdates && isRegistered(state.provers, account)
      )
      const from = random.chance(4, 5) && active.length > 0 ? active : known
      return only({ _tag: kind, sender: random.chance(6, 7) && from.length > 0 ? pick(random, from)[0] : sender, at })
    }
  }
}

/** What later calls can refer to, after one that succeeded. */
const remember = (
  draft: Omit<Draft, "at">,
  { event }: Scripted,
  { effects, state }: Outcome<State>
): Omit<Draft, "at"> => {
  const next = { ...draft, state }
  if (event._tag === "RegisterCheckpoint") return { ...next, checkpoints: [...draft.checkpoints, event.checkpoint] }
  if (event._tag === "SwitchOff") {
    const candidates = draft.candidates.map((candidate) =>
      candidate.stateUpdate === event.stateUpdate
        ? { ...candidate, systems: new Map([...candidate.systems].filter(([id]) => id !== event.system)) }
        : candidate
    )
    return { ...next, candidates }
  }
  if (event._tag === "RevertUnproven") return { ...next, floors: [...draft.floors, state.registry.floor] }
  const opened = effects.find((effect) => effect._tag === "RedundancyOpened")
  if (event._tag !== "SubmitUpdate" || opened === undefined) return next
  const { tip: { hash, number } } = draft.state
  const { holder, shares } = opened
  const leaves = event.update.leaves.slice(event.update.leaves.length - shares.length)
  return {
    ...next,
    transitions: [...draft.transitions, {
      from: new BlockRef({ hash, number }),
      system: event.update.system,
      leaves,
      shares,
      holder,
      settledAt: event.at
    }]
  }
}

/** What a history starts from. */
export interface Beginning {
  readonly seed: string
  readonly state: State
  readonly genesis: Checkpoint
  /** L1 time of the last thing that happened. */
  readonly at: bigint
  /** Keys that validators can have. */
  readonly pairs: ReadonlyArray<ValidatorKeyPair>
  /** Contracts that can replace the state update (ST-10). */
  readonly candidates: ReadonlyArray<Candidate>
}

/** So many calls, in order. */
export const drawHistory = (
  { at: begin, candidates, genesis, pairs, seed, state }: Beginning,
  length: number
): ReadonlyArray<Scripted> => {
  const random = seededRandom("history", seed)
  let draft: Omit<Draft, "at"> = {
    random,
    jumps: pick(random, [6, 18, 45]),
    state,
    checkpoints: [genesis],
    floors: [],
    transitions: [],
    candidates
  }
  const ledShare = rulesOf(state.parameters).leadTime ? pick(random, [3, 8, 9]) : 0
  let at = begin
  const history: Array<Scripted> = []
  while (history.length < length) {
    const isLed = ledShare > random.integer(10)
    const next = isLed ? nextLedTime(draft, at) : nextTime(draft, at)
    at = next.at
    const usual = weighted(
      random,
      history.length < earlyCalls ? early : history.length < length / 3 ? weights : lateWeights(draft.state)
    )
    const kind = isLed ? ledCall({ ...draft, at }) : usual
    const scripted = draw({ ...draft, at }, next.kind !== undefined && random.chance(2, 3) ? next.kind : kind, pairs)
    if (scripted === undefined) continue
    history.push(scripted)
    const stepped = step(draft.state, scripted.event)
    if (Result.isSuccess(stepped)) draft = remember(draft, scripted, stepped.success)
  }
  return history
}
