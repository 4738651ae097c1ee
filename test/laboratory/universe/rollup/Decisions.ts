/**
 * The team's decisions, by the code of `propose`, `review`, `validator approve` and `decide`. Their files are in
 * memory, and a governor is a single key.
 *
 * Signatures and transactions are real, and `DecisionL1.ts` stands in for the provider. No EVM runs a successor's
 * creation code, so `propose upgrade` neither rehearses nor deploys. The parties get their new `join.json` from the
 * model, and `successionDelay` is two minutes.
 */
import { Context, Effect, FileSystem, Schema } from "effect"
import { HttpClient } from "effect/http"
import { pad } from "viem"
import { privateKeyToAccount } from "viem/accounts"
import { withL1Client } from "../../../../src/chains/l1/L1Client.ts"
import { ProviderOf } from "../../../../src/chains/l1/providers/HttpProvider.ts"
import type { Checkpoint } from "../../../../src/domain/Checkpoint.ts"
import { zeroAddress } from "../../../../src/domain/Hash.ts"
import { provePossession, quorumOf } from "../../../../src/domain/QuorumCertificate.ts"
import { decide } from "../../../../src/rollup/decisions/Decide.ts"
import { draftRevert } from "../../../../src/rollup/decisions/EarlyRevert.ts"
import { proposalOf, readRegistry } from "../../../../src/rollup/decisions/DecisionProgress.ts"
import { Approval } from "../../../../src/rollup/decisions/Proposal.ts"
import { draftSuccessor } from "../../../../src/rollup/decisions/Propose.ts"
import { approvalOf, reviewProposal } from "../../../../src/rollup/decisions/Review.ts"
import { safeFileOf } from "../../../../src/rollup/decisions/SafeFile.ts"
import { draftSwitchOff } from "../../../../src/rollup/decisions/SwitchOff.ts"
import { withPromises } from "../Promises.ts"
import { verifier } from "./ContractViews.ts"
import { DecisionL1 } from "./DecisionL1.ts"
import type { World } from "./World.ts"

const account = privateKeyToAccount(pad("0x7ea3"))

const week = 7 * 86_400

/** The account's lock is a file, for which runs side by side must not wait. So each run holds it from the start. */
const HeldLock = Context.Reference("lignum/HeldAccountLock", { defaultValue: () => "" })

export class Decisions {
  readonly #world: World
  readonly #l1: DecisionL1
  readonly #files = new Map<string, Uint8Array>()

  constructor(world: World) {
    this.#world = world
    this.#l1 = new DecisionL1(world, account.address)
  }

  /** `propose hand-over`, with these entries in `rollup.json`. */
  handOver(next) {
    const validators = next.map(({ pair, url }) => ({
      publicKey: pair.publicKey,
      possession: provePossession(pair),
      url
    }))
    return this.#pass(() => Effect.succeed({ kind: "hand-over", validators }))
  }

  /** `propose switch-off groth16`. */
  switchOff() {
    return this.#pass((rollup, registry) => draftSwitchOff(rollup, registry, "groth16"))
  }

  /** `propose revert --from-batch`. */
  revert(from: number) {
    return this.#pass((rollup, registry) => draftRevert(rollup, registry, from))
  }

  /** `propose upgrade --resume-at`. Returns the `decide` that installs the successor when it is due. */
  resumeAt(checkpoint: Checkpoint) {
    return this.#pass((rollup, registry) =>
      Effect.flatMap(this.#l1.create(checkpoint), ({ contract, fromBlock }) => {
        return draftSuccessor(rollup, registry, contract, fromBlock)
      })
    )
  }

  get #rollup() {
    const deployment = { ...this.#world.joinOf("poster-1"), proofSystems: { groth16: { id: 1, verifier } } }
    return { url: "http://l1", deployment, account, confirmations: 1, join: "join.json" }
  }

  readonly #pass = Effect.fnUntraced(function*(this: Decisions, draft) {
    const rollup = this.#rollup
    const registry = yield* this.#command(readRegistry(rollup))
    const proposal = proposalOf(registry, yield* this.#command(draft(rollup, registry)), week)
    for (const line of yield* this.#command(reviewProposal(rollup, proposal))) this.#world.journal.write("review", line)
    const files = yield* registry.governor === zeroAddress ? this.#approve(proposal) : this.#govern(proposal, registry)
    const deciding = this.#command(decide(rollup, files, () => Effect.void))
    return yield* Effect.as(deciding, deciding)
  })

  #approve(proposal) {
    const seated = this.#world.seated()
    return Effect.forEach(seated.slice(-quorumOf(seated.length)), (name) => {
      const pair = this.#world.keyOf(name)
      const review = this.#command(reviewProposal({ ...this.#rollup, validator: pair.publicKey }, proposal))
      const approval = () => Schema.encodeSync(Approval)(approvalOf(proposal, pair))
      return Effect.map(review, () => this.#write(`${name}.approval.json`, approval()))
    })
  }

  #govern(proposal, { governor, now }) {
    const file = safeFileOf(proposal, governor, 1_000 * now)
    return Effect.as(this.#l1.execute(governor, file.transactions[0].data), [this.#write("proposal.json", file)])
  }

  #write(path: string, json: unknown): string {
    this.#files.set(path, Buffer.from(JSON.stringify(json)))
    return path
  }

  /** Runs a command's work with a new connection to L1. */
  #command(work) {
    const files = this.#files
    const none = FileSystem.makeNoop({})
    const fileSystem = FileSystem.makeNoop({
      exists: (path) => Effect.succeed(files.has(path)),
      stat: (path) => {
        return files.has(path) ? Effect.succeed({ type: "File", size: files.get(path).length }) : none.stat(path)
      },
      readFile: (path) => Effect.succeed(files.get(path)),
      makeDirectory: () => Effect.void,
      open: (path) =>
        Effect.succeed({
          writeAll: (bytes) => Effect.sync(() => files.set(path, Buffer.from(bytes))),
          sync: Effect.void
        }),
      rename: (from, to) => Effect.sync(() => files.set(to, files.get(from)).delete(from))
    })
    return withPromises(withL1Client(work, this.#rollup)).pipe(
      Effect.provideService(ProviderOf, () => this.#l1),
      Effect.provideService(FileSystem.FileSystem, fileSystem),
      Effect.provideService(HttpClient.HttpClient, this.#world.network.clientOf("team")),
      Effect.provideService(HeldLock, `account-${account.address.toLowerCase()}-l1`),
      Effect.annotateLogs({ node: "team" })
    )
  }
}
