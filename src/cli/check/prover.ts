/**
 * `lignum check prover`: tells the implementer of a proof system by command what it lacks.
 */
import { legacyHookDecode } from "@exodus/bytes/encoding-lite.js"
import { Context, Effect, Option, Schema } from "effect"
import { Argument, Command, Flag } from "effect/cli"
import { createReadStream, existsSync, statSync } from "node:fs"
import { buffer } from "node:stream/consumers"
import * as RemoteLedger from "../../chains/ledger/RemoteLedger.ts"
import { BlockNumber } from "../../domain/Amount.ts"
import { BlockWitness } from "../../domain/BlockWitness.ts"
import { openCommand } from "../../proofs/command/CommandProofs.ts"
import { AmountWithUnit } from "../../domain/Ether.ts"
import { Purse } from "../../proofs/Purse.ts"
import { witnessFile, WitnessFiles } from "../../proofs/WitnessFile.ts"
import { fetchOnce, witnessFilesFrom } from "../../prover/witnesses/LedgerFiles.ts"
import { json } from "../support/output.ts"
import { typedFlag } from "../support/typedFlag.ts"
import { checkPurse } from "./CheckPurse.ts"
import { report } from "./Findings.ts"
import { proverChecks } from "./ProverChecks.ts"
import { UrlsText } from "../../chains/JoinFile.ts"
import { l1Variable, ledgerVariable } from "../../chains/UrlsVariable.ts"
import { readDeployment } from "../../chains/l1/contracts/Deployment.ts"
import { findExposure, findObstacle } from "../../platform/process/confinement/Confinement.ts"
import { readNodeConfig } from "../../prover/node/NodeConfig.ts"
import { expectSafeProgram, explainExposure, surroundingsOf } from "../../prover/node/ProgramSafety.ts"
import { type Allowed, allowFlags } from "../support/allowFlags.ts"
import { usualFile } from "../support/configuration.ts"
import { toStderr } from "../support/log.ts"
import { urlList } from "../support/urlFlags.ts"
import * as Shared from "../support/sharedFlags.ts"

/** The check has no blocks to prove. */
export class WitnessesMissing
  extends Schema.TaggedError<WitnessesMissing>()("WitnessesMissing", { reason: Schema.String })
{
  override get message() {
    return `there are no blocks to prove: ${this.reason}`
  }
}

/** The schema of a non-empty list of witnesses, in which each block is the parent of the next. */
const Witnesses = Schema.NonEmptyArray(BlockWitness).check(
  Schema.makeFilter((all) =>
    all.every(({ parent }, i) => i === 0 || parent.hash === all[i - 1]!.header.hash) ||
    "the witnesses of consecutive blocks"
  )
)

/** The maximum size of a witnesses file. It is parsed as a whole, which takes up to ten times its size in memory. */
const maxWitnessesBytes = 16 * 2 ** 20

/** Reads a witnesses file or pipe as text. Rejects if it has more than 16 MiB. */
const readWitnessesText = async (file: string): Promise<string> => {
  const tooLarge = new Error("it is larger than 16 MB; take large witnesses from a ledger, with --ledger URL")
  if (statSync(file).size > maxWitnessesBytes) throw tooLarge
  // A pipe has no size.
  const bytes = await buffer(createReadStream(file, { end: maxWitnessesBytes }))
  if (bytes.length > maxWitnessesBytes) throw tooLarge
  return legacyHookDecode(bytes)
}

/**
 * Reads a JSON file with the witnesses of consecutive blocks. Fails with `WitnessesMissing` if it is unreadable or
 * invalid.
 */
const readWitnesses = (file: string) =>
  Effect.tryPromise({ try: () => readWitnessesText(file), catch: (error) => error as Error }).pipe(
    Effect.flatMap(Schema.decodeUnknownEffect(Schema.fromJsonString(Schema.toCodecJson(Witnesses)))),
    Effect.mapError(({ message }) =>
      new WitnessesMissing({ reason: `${file} is no JSON list of witnesses: ${message}` })
    )
  )

/** Fetches the witnesses of the ledger's first three blocks, or of as many as it has. */
const fetchWitnesses = Effect.fnUntraced(function*(url: string) {
  const { genesis, witness } = yield* RemoteLedger.make(url)
  const { number } = yield* genesis
  const witnesses: [BlockWitness, ...Array<BlockWitness>] = [yield* witness(BlockNumber.make(number + 1))]
  while (witnesses.length < 3) {
    const next = yield* Effect.option(witness(BlockNumber.make(number + 1 + witnesses.length)))
    if (Option.isNone(next)) break
    witnesses.push(next.value)
  }
  return witnesses
}, Effect.mapError(({ message }) => new WitnessesMissing({ reason: message })))

/** Downloads the files of the two blocks that are proven, so that the command is not blamed for the ledger's faults. */
const downloadFiles = Effect.fnUntraced(function*(witnesses: ReadonlyArray<BlockWitness>, url: string | undefined) {
  const named = witnesses.slice(0, 2).filter(({ file }) => file !== undefined)
  if (named.length === 0) return Context.empty()
  if (url === undefined)
    return yield* new WitnessesMissing({ reason: "the witnesses name files: add --ledger URL, which serves them" })
  const fromLedger = yield* witnessFilesFrom({ ledger: { url } }, fetchOnce)
  const paths = yield* Effect.forEach(named, witnessFile).pipe(
    Effect.provideContext(fromLedger),
    Effect.mapError(({ reason }) =>
      new WitnessesMissing({ reason: `${reason}. \`lignum check ledger URL\` checks the ledger` })
    )
  )
  return Context.add(
    fromLedger,
    WitnessFiles,
    ({ hash }) => Effect.succeed(paths[named.findIndex(({ header }) => header.hash === hash)]!)
  )
})

/**
 * Returns the sandbox settings for the proving program. In a node's folder, they are that node's, and the same refusals
 * apply. The flags add permissions.
 */
const readConfinement = Effect.fnUntraced(function*(keys: string, allowed: Allowed) {
  if (!existsSync(usualFile)) {
    const exposure = yield* findExposure(allowed, [])
    const effect = (yield* findObstacle) === undefined ? "may get" : "runs unconfined, and can read"
    if (exposure !== undefined) toStderr(`warning: ${explainExposure(exposure)}, so the program ${effect} your files`)
    return allowed
  }
  const node = yield* readNodeConfig(usualFile)
  const { allowPorts = [], allowRead = [], allowVariables = [], allowWrite = [] } = node.proving
  const allowances = {
    allowRead: [...allowRead, ...allowed.allowRead],
    allowWrite: [...allowWrite, ...allowed.allowWrite],
    allowVariables: [...allowVariables, ...allowed.allowVariables],
    allowPorts: [...allowPorts, ...allowed.allowPorts]
  }
  const { chainId } = yield* readDeployment(node.l1.addressesFile)
  yield* expectSafeProgram({ ...node, proving: { ...allowances, keys } }, chainId)
  return { ...allowances, secrets: [node.data, ...surroundingsOf(node).secrets ?? []] }
})

export const checkProver = Command.make(
  "prover",
  {
    keys: Argument.String("folder").pipe(
      Argument.withDescription("The proving-key folder, whose manifest names the command")
    ),
    ledger: Shared.ledger.pipe(
      Flag.withSchema(UrlsText),
      Flag.withDescription("URL of a ledger, whose first blocks are proven"),
      Flag.optional
    ),
    file: Flag.String("witnesses").pipe(
      Flag.withDescription("File with a JSON list of consecutive blocks' witnesses, to prove instead"),
      Flag.optional
    ),
    l1: Shared.l1.pipe(
      Flag.withSchema(UrlsText),
      Flag.withDescription("JSON-RPC URL of a chain that has the contracts which the verifier calls"),
      urlList,
      Flag.map(Option.fromUndefinedOr)
    ),
    unbound: Flag.Boolean("unbound").pipe(
      Flag.withDescription("Proofs only execute blocks again, and name no prover"),
      Flag.withDefault(false)
    ),
    budget: typedFlag("budget", AmountWithUnit).pipe(
      Flag.withDescription("The most to spend, if the command buys its proofs from a service"),
      Flag.optional
    ),
    allowed: allowFlags,
    json
  },
  Effect.fn(
    function*({ allowed, budget, file, json, keys, unbound, ...given }) {
      const l1 = Option.getOrUndefined(given.l1) ?? (yield* l1Variable)
      const ledger = Option.isSome(given.ledger) ? given.ledger : Option.fromUndefinedOr(yield* ledgerVariable)
      const command = yield* openCommand({ ...yield* readConfinement(keys, allowed), keys, workers: 1 })
      const witnesses = Option.isSome(file)
        ? yield* readWitnesses(file.value)
        : Option.isSome(ledger)
        ? yield* fetchWitnesses(ledger.value)
        : yield* new WitnessesMissing({ reason: "give --ledger URL or --witnesses FILE" })
      const files = yield* downloadFiles(witnesses, Option.getOrUndefined(ledger))
      const document = command.manifest.protocol === 1
        ? "docs/rollup/proof-systems.md"
        : "docs/rollup/prover-protocol.md"
      const purse = Option.match(budget, { onNone: Purse.defaultValue, onSome: checkPurse })
      const checks = yield* proverChecks(command, { witnesses, unbound, l1 })
      yield* Effect.provideContext(report(document, checks, json), Context.add(files, Purse, purse))
    },
    Effect.scoped,
    Effect.provide(RemoteLedger.layerHttp)
  )
).pipe(
  Command.withDescription("Say what a proof system's command and verifier lack, and which rule requires it"),
  Command.withExamples([
    {
      command: "lignum check prover keys --ledger http://127.0.0.1:4600",
      description: "Prove a rollup's first blocks, and try to cheat with the proofs"
    }
  ])
)
