/**
 * The block at which a successor resumes (ST-11), as the contract takes it.
 *
 * The contract goes on from a checkpoint's `blockHash`, `number` and totals, and ignores its `stateRoot`. L1 ties none
 * of them to another, so stolen keys can put the true root beside another block. A header proves itself by its hash.
 * So only a header's roots are shown, and it may come from any party.
 */
import { Effect, Option } from "effect"
import { HttpClient } from "effect/http"
import type { JoinFile } from "../../chains/JoinFile.ts"
import { headerAt } from "../../chains/ledger/LedgerSource.ts"
import * as RemoteLedger from "../../chains/ledger/RemoteLedger.ts"
import { BlockNumber } from "../../domain/Amount.ts"
import { unitOf } from "../../domain/BatchWords.ts"
import { type Header, noInbox } from "../../domain/Block.ts"
import type { Checkpoint, ProverTotals } from "../../domain/Checkpoint.ts"
import { exactEther } from "../../domain/Ether.ts"
import { explainDifferences } from "../../domain/source/SyncStatus.ts"
import { askBatch, compareWithValidator } from "../posting/BatchCheck.ts"
import { type DecisionRefused, refuse } from "./Proposal.ts"
import { countOf } from "../../domain/CountText.ts"

/** The servers that the reader's own `join.json` names. */
export type Servers = Partial<Pick<JoinFile, "ledger" | "source" | "validators">>

/** Says why a header is not that of a checkpoint, in words that follow "the header". */
export const headerFault = (checkpoint: Checkpoint, header: Header): string | undefined => {
  const { blockHash, number, stateRoot } = checkpoint
  if (header.hash !== blockHash) return `has the hash ${header.hash}, and the checkpoint has the blockHash ${blockHash}`
  if (header.number !== number) return `has the number ${header.number}, and the checkpoint has ${number}`
  if (header.stateRoot === stateRoot) return undefined
  return `has the state root ${header.stateRoot}, and the checkpoint states ${stateRoot}`
}

/** Runs an effect with the caller's HTTP client, or with a default one. */
const overHttp = <A>(asking: Effect.Effect<A, never, HttpClient.HttpClient>): Effect.Effect<A> =>
  Effect.flatMap(Effect.serviceOption(HttpClient.HttpClient), (given) => {
    if (Option.isNone(given)) return Effect.provide(asking, RemoteLedger.layerHttp)
    return Effect.provideService(asking, HttpClient.HttpClient, given.value)
  })

/** Asks every server for its header with a number. A validator that contradicts L1 serves batches, but no ledger. */
const askHeaders = ({ ledger, validators = [] }: Servers, number: number): Effect.Effect<ReadonlyArray<Header>> => {
  const ofValidators = validators.map(({ url }) => Effect.map(askBatch(url, number), (batch) => batch?.header))
  const others = (ledger?.url.split(",") ?? []).filter((url) => !validators.some((each) => each.url === url))
  const ofLedgers = others.map((url) => {
    const asking = Effect.flatMap(RemoteLedger.make(url), (server) => headerAt(server, BlockNumber.make(number)))
    return Effect.orElseSucceed(asking, () => undefined)
  })
  const asking = Effect.all([...ofValidators, ...ofLedgers], { concurrency: "unbounded" })
  return Effect.map(overHttp(asking), (found) => found.filter((header) => header !== undefined))
}

/**
 * Returns the checkpoint's header: the given one, or else a server's. Undefined if no server answers. Fails if the
 * header is not the checkpoint's, or if the servers have only other blocks.
 */
export const findHeader = Effect.fnUntraced(function*(
  servers: Servers,
  checkpoint: Checkpoint,
  given?: Header
): Effect.fn.Return<Header | undefined, DecisionRefused> {
  const found = given === undefined ? yield* askHeaders(servers, checkpoint.number) : [given]
  const header = found.find(({ hash }) => hash === checkpoint.blockHash) ?? found[0]
  const fault = header && headerFault(checkpoint, header)
  if (fault === undefined) return header
  return yield* refuse(
    `the checkpoint of ${unitOf(servers.source !== undefined).one} ${checkpoint.number} does not fit the header ` +
      `${given === undefined ? "in the ledger" : "in the proposal"}. The header ${fault}. Approve no successor that ` +
      "resumes there. Propose a later checkpoint with --resume-at, once your own validators have certified one" +
      (given === undefined ? "" : ". If the proposal may have been edited, first ask its proposer for the original")
  )
})

/**
 * Returns the review's lines with a block's hash and its header's roots, or with a warning if the header is unknown.
 */
const describeBlock = (checkpoint: Checkpoint, header: Header | undefined): ReadonlyArray<string> =>
  header === undefined
    ? [
      `  block hash ${checkpoint.blockHash}`,
      "WARNING: THE STATE OF THAT BLOCK IS UNKNOWN, because neither the proposal nor a ledger in join.json has its " +
      "header. Approve only if your own ledger has a block with that hash."
    ]
    : [
      `  block hash ${header.hash}`,
      "The header with that hash has these values. Compare them with your own chain:",
      `  state root ${header.stateRoot}`,
      `  transactions root ${header.transactionsRoot}`,
      `  inbox ${header.inbox}`
    ]

/**
 * Describes a batch by its last L2 block, because an L2 node knows neither a batch's number nor its hash.
 * The height needs no trust, because the signer looks it up.
 */
const describeBatch = Effect.fnUntraced(function*(
  { source, validators = [] }: Servers,
  { blockHash, number }: Checkpoint,
  header: Header | undefined
): Effect.fn.Return<ReadonlyArray<string>> {
  if (header === undefined) {
    return [
      `  batch hash ${blockHash}`,
      "WARNING: THE STATE OF THAT BATCH IS UNKNOWN, because neither the proposal nor a validator in join.json has its " +
      "header. No L2 node can confirm that hash. Do not approve before a validator answers."
    ]
  }
  const { inbox, stateRoot, transactionsRoot: hash } = header
  const asking = Effect.forEach(validators, ({ url }) => askBatch(url, number), { concurrency: "unbounded" })
  const heights = new Set(
    (yield* overHttp(asking)).flatMap((batch) => batch?.header.hash === blockHash ? [batch.height] : [])
  )
  const [height] = heights.size === 1 ? heights : []
  const commands = [hash, height ?? "NUMBER"].map((block) => `  \`cast block ${block} --rpc-url "$L2"\``)
  return [
    "That batch ends with this block. Approve only if it is final at your own L2 node, with these values:",
    `  L2 block number ${height ?? "unknown, so look it up by the hash"}`,
    `  L2 block hash ${hash}`,
    `  L2 state root ${stateRoot}${source?.kind === "cometbft" ? " (the app_hash of the next block)" : ""}`,
    `  inbox ${source?.inbox || inbox !== noInbox ? inbox : "none"}`,
    ...!source?.inbox && inbox !== noInbox
      ? ["WARNING: this rollup's batches have no inbox, so that one is forged."]
      : [],
    ...source?.kind === "evm"
      ? ["A node also knows dropped blocks by their hash, so ask it in both ways:", ...commands]
      : []
  ]
})

/**
 * Returns the review's lines on the block or batch at which a successor resumes, for comparison with the reader's own
 * chain.
 */
export const describeHeader = (
  servers: Servers,
  checkpoint: Checkpoint,
  header: Header | undefined
): Effect.Effect<ReadonlyArray<string>> =>
  servers.source === undefined
    ? Effect.succeed(describeBlock(checkpoint, header))
    : describeBatch(servers, checkpoint, header)

/** Formats prover fees in ether and prover gas as one phrase. */
const totalsText = ({ fees, gas }: ProverTotals): string => `${exactEther(fees)} of prover fees and ${gas} prover gas`

/**
 * Describes the fees and prover gas that resuming at a checkpoint skips.
 *
 * @param claimed what L1 counts as claimed up to its tip (RW-8)
 */
export const describeTotals = ({ totals }: Checkpoint, claimed: ProverTotals): ReadonlyArray<string> => {
  const above = (one: ProverTotals, other: ProverTotals): ProverTotals => ({
    fees: one.fees > other.fees ? one.fees - other.fees : 0n,
    gas: one.gas > other.gas ? one.gas - other.gas : 0n
  })
  const excess = above(claimed, totals)
  const tooLow = `WARNING: L1 has already settled ${totalsText(excess)} more than this checkpoint states. ` +
    "It will refuse every update of a ledger with these totals. Restart the ledger, and resume at its new checkpoint."
  return [
    `The checkpoint states ${totalsText(totals)} since genesis.`,
    `So it skips ${totalsText(above(totals, claimed))}, which no prover gets.`,
    "These totals never go back. If they are above your ledger's, L1 will refuse its updates.",
    ...excess.fees > 0n || excess.gas > 0n ? [tooLow] : []
  ]
}

/**
 * Asks the validators to confirm a checkpoint, and describes their answers.
 * No header has the totals, so only a validator can confirm them. A thief may run the one that answers.
 */
export const describeValidators = Effect.fnUntraced(function*(
  { validators = [] }: Servers,
  checkpoint: Checkpoint
): Effect.fn.Return<ReadonlyArray<string>> {
  if (validators.length === 0) return []
  const asking = Effect.forEach(validators, ({ url }) => compareWithValidator(url, checkpoint), {
    concurrency: "unbounded"
  })
  const findings = yield* overHttp(asking)
  const same = findings.filter((differences) => differences?.length === 0).length
  const warnings = findings.flatMap((differences = [], seat) => {
    const { host } = new URL(validators[seat]!.url)
    const warning = `WARNING: the validator at ${host} has another batch: ${explainDifferences(differences, "there")}.`
    return differences.length === 0 ? [] : [warning]
  })
  const count = `Of the ${
    countOf(validators.length, "validator")
  } in join.json, ${same} confirmed this batch and these totals.`
  return [count, ...warnings]
})
