/**
 * The model of the contract `LedRuns`: the calls that concern led runs (ST-12).
 */
import { Result } from "effect"
import { max } from "effect/BigInt"
import { BlockNumber } from "../Amount.ts"
import type { Checkpoint } from "../Checkpoint.ts"
import { type Address, zeroAddress } from "../Hash.ts"
import { beyondTip, type Booking, bookingBy, endOfRun, nextBooking, type StoredBooking } from "./Bookings.ts"
import type { Outcome } from "./Emission.ts"
import { allowedFrom, leadAt, type LeaderSchedule } from "./Lead.ts"
import { rulesOf } from "./MarketRules.ts"
import { isRegistered } from "./Provers.ts"
import { type Refusal, refuse } from "./Refusal.ts"
import type { Office } from "./Succession.ts"
import { idleClock, runningAt } from "./Turns.ts"
import type { Chain } from "./Update.ts"

/** The bookings as L1 shows them. */
export const lineIn = ({ bookings = [] }: Office): ReadonlyArray<Booking> => {
  return bookings.map(({ deputy, lastBlock, leader }) => ({ leader, deputy, lastBlock }))
}

/** Returns what decides who leads each run: the provers' order, their number at the last update, and the bookings. */
export const rotaIn = ({ office, provers, tip }: Chain): LeaderSchedule => ({
  assignment: { order: provers.order.map(({ prover }) => prover), among: tip.proversThen },
  bookings: office.bookings ?? []
})

/** Whether `sender` is the prover, or the account that the prover has named to send for it. False without a prover. */
const sendsFor = ({ senders }: Office, sender: Address, prover: Address | undefined): boolean => {
  return prover !== undefined && (sender === prover || sender === senders?.get(prover))
}

/** Appends a booking to the contract's bookings, and emits `RunBooked`. */
const withBooking = (office: Office, booking: StoredBooking): Outcome<Office> => {
  const { deputy, lastBlock, leader } = booking
  return {
    state: { ...office, bookings: [...office.bookings ?? [], booking] },
    effects: [{ _tag: "RunBooked", leader, deputy: deputy ?? zeroAddress, lastBlock: BlockNumber.make(lastBlock) }]
  }
}

/** Lets another account book and settle runs for a prover. */
export const nameSender = (chain: Chain, prover: Address, sender: Address): Outcome<Chain> => ({
  state: { ...chain, office: { ...chain.office, senders: new Map(chain.office.senders).set(prover, sender) } },
  effects: [{ _tag: "SenderNamed", prover, sender }]
})

/** Gives the first free run to a registered prover that holds no unsettled one. */
export const book = (chain: Chain, prover: Address, sender: Address): Result.Result<Outcome<Chain>, Refusal> => {
  const { office, parameters, provers, systems, tip } = chain
  const { leadTime, rotates, updateBlocks: size } = rulesOf(parameters)
  const line = office.bookings ?? []
  if (systems.size === 0) return refuse("ST11_NoVerifier")
  if (!leadTime || rotates) return refuse("ST12_NoLedRuns")
  if (!sendsFor(office, sender, prover)) return refuse("ST12_NotTheProver", prover)
  if (!isRegistered(provers, prover)) return refuse("ST12_NotRegistered", prover)
  const held = bookingBy(line, prover)
  if (held !== undefined) return refuse("ST12_AlreadyBooked", BigInt(held.lastBlock))
  const isProvable = idleClock(chain).since !== 0n
  const earliest = endOfRun(tip.number + 1, size) + (isProvable ? size : 0)
  const booking = nextBooking(line, { leader: prover, isEarned: false }, earliest, size)
  const { effects, state } = withBooking(office, booking)
  return Result.succeed({ state: { ...chain, office: state }, effects })
}

/** An update that has passed ST-2. */
export interface Attempt {
  readonly sender: Address
  readonly checkpoints: ReadonlyArray<Checkpoint>
  readonly toNumber: number
}

/**
 * Checks that an update ends within the tip's run, and that its sender's time has come. Neither applies while `leadAt`
 * finds no lead. Returns the bookings after the update.
 */
export const requireLead = (
  chain: Chain,
  { checkpoints, sender, toNumber }: Attempt,
  now: bigint
): Result.Result<Outcome<Office>, Refusal> => {
  const { office, parameters, registry, tip } = chain
  const { leadTime, updateBlocks } = rulesOf(parameters)
  if (!leadTime) return Result.succeed({ state: office, effects: [] })
  const oldest = checkpoints.find(({ number }) => number > tip.number)!
  const since = max(registry.records.get(oldest.id)!.registeredAt, office.since)
  // Any other turn shows in the age of the checkpoint.
  const inFallback = runningAt(tip, now) !== undefined
  const lead = leadAt(
    parameters,
    { ...rotaIn(chain), tip: tip.number, updatedAt: tip.updatedAt, since, inFallback },
    now
  )
  const line = office.bookings ?? []
  const ahead = beyondTip(line, toNumber)
  const passed = { state: ahead.length === line.length ? office : { ...office, bookings: ahead }, effects: [] }
  if (lead === undefined) return Result.succeed(passed)

  const { deputy, endsAt, lastBlock, leader } = lead
  if (toNumber > lastBlock) return refuse("ST12_BeyondRun", BigInt(lastBlock))
  if (leader === undefined) return Result.succeed(passed)
  const hasTurn = (prover: Address): boolean => sendsFor(office, sender, prover) && now >= allowedFrom(lead, prover)
  // Once the run is open, L1 no longer looks named senders up.
  const leads = now < endsAt ? hasTurn(leader) : sender === leader
  const isAllowed = leads || now >= endsAt || (deputy !== undefined && hasTurn(deputy.prover))
  if (!isAllowed) return refuse("ST12_NotYourRun", leader, endsAt)
  if (!leads || toNumber < lastBlock || line[0]?.leader !== leader) return Result.succeed(passed)
  const earned = nextBooking(ahead, { leader, isEarned: true }, lastBlock + updateBlocks, updateBlocks)
  return Result.succeed(withBooking(passed.state, earned))
}
