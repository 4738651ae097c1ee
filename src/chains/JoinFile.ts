/**
 * `join.json`: a rollup's team writes it, and its provers read it.
 */
import { Effect, Schema, SchemaGetter, Struct } from "effect"
import { ProverGas } from "../domain/Amount.ts"
import { ProtocolParameters } from "../domain/contracts/ProtocolParameters.ts"
import { defaulting } from "../domain/Defaulting.ts"
import { PriceRule } from "../domain/fees/ProverPrice.ts"
import { FiniteDuration, PositiveDuration } from "../domain/FiniteDuration.ts"
import { Address } from "../domain/Hash.ts"
import { ValidatorKey } from "../domain/QuorumCertificate.ts"
import { DeployedSource } from "../domain/source/SourceChain.ts"
import { field, valueAt } from "../platform/config/ConfigurationFields.ts"
import { ConfigurationUnusable, decodeDocument, readDocument, writeJson } from "../platform/config/ConfigurationFile.ts"
import { Mebibytes } from "../platform/config/TypedValues.ts"
import { Deployment } from "./l1/contracts/Deployment.ts"
import { urlsOf } from "./l1/Providers.ts"
import { urlCause } from "../domain/HostAndPort.ts"
import { guardCopy } from "./link/Origin.ts"
import { PeerText } from "./PeerText.ts"

const natural = Schema.Int.check(Schema.isGreaterThanOrEqualTo(1))
const amount = Schema.BigIntFromString.check(Schema.isGreaterThanOrEqualToBigInt(0n))

/** Parameters of the rollup. They must be the same for all of its provers. */
export const RollupConfig = Schema.Struct({
  /** The parameters that the contracts were deployed with. */
  parameters: ProtocolParameters,
  /** The price rule, which is consensus (FM-2). */
  price: PriceRule,
  /** Prover gas of a full block. */
  blockGas: ProverGas.check(Schema.isGreaterThanBigInt(0n)),
  /** The planned time between blocks. */
  blockTime: FiniteDuration,
  /** Blocks between checkpoints. */
  checkpointInterval: natural,
  /** A node books runs only if it proves a typical block within this time (OC-7). */
  leaderProofTime: Schema.optionalKey(PositiveDuration),
  /** L1 gas of settlement, for quotes (FM-5). */
  settlementGas: Schema.Struct({
    update: amount,
    block: amount,
    checkpoint: amount,
    blocksPerUpdate: natural,
    blocksPerCheckpoint: natural
  })
})
export type RollupConfig = typeof RollupConfig.Type

const urlForm = "an address like http://127.0.0.1:8545"

/** Returns true for an HTTP or HTTPS URL, and otherwise a message with the expected form and the likely mistake. */
const checkUrl = (text: string): true | string => {
  return (URL.canParse(text) && /^https?:$/.test(new URL(text).protocol)) || urlForm + urlCause(text)
}

export const HttpUrl = Schema.String.annotate({ expected: urlForm, typedAs: "url" }).check(Schema.makeFilter(checkUrl))

/** A text of HTTP URLs with commas between them. Each is checked, because the whole text may parse as one URL. */
export const UrlsText = Schema.String.annotate({ typedAs: "url" }).check(
  Schema.makeFilter((text: string) => urlsOf(text).map(checkUrl).find((verdict) => verdict !== true) ?? true)
)

/** One URL or a list. Programs get a list as one text, with commas between the URLs. */
export const HttpUrls = Schema.Union([HttpUrl, Schema.NonEmptyArray(HttpUrl)]).pipe(
  Schema.decodeTo(UrlsText, {
    decode: SchemaGetter.transform((urls) => [urls].flat().join(",")),
    encode: SchemaGetter.transform((text) => {
      const [first = text, ...others] = urlsOf(text)
      return others.length === 0 ? first : [first, ...others] as const
    })
  })
)

/** The default maximum size of a witness file, in MiB. */
export const defaultMaxWitnessFile = 4_096

export const LedgerConfig = Schema.Struct({
  url: field("Read the rollup's ledger from these servers: one HTTP address or a list", HttpUrls),
  maxWitnessFile: field(
    `Download witness files of at most this many MiB (default: ${defaultMaxWitnessFile})`,
    Schema.optionalKey(Mebibytes)
  ),
  spread: field(
    "Download witness files from all servers in turn (default: true)",
    Schema.optionalKey(Schema.Boolean)
  )
})

/** Confirmations that a transaction needs, unless a configuration says otherwise. */
export const defaultConfirmations = 3

/**
 * The fingerprinted values that a team can replace without ending its link. An absent `payer` or `settleWithin` means
 * that there is none.
 */
export const ReplaceableValues = Schema.Struct({
  payer: Schema.optionalKey(Address),
  settleWithin: Schema.optionalKey(FiniteDuration),
  /** `null` if there is none. If absent, as in all that 0.12.0 writes and signs, the value is unchanged. */
  leaderProofTime: Schema.optionalKey(Schema.NullOr(PositiveDuration))
})
export type ReplaceableValues = typeof ReplaceableValues.Type

/** How many earlier sets of replaceable values a `join.json` lists. */
export const maxEarlierValues = 64

/**
 * `join.json`: what all provers of a rollup have in common. It contains the fields of an addresses file, so that it can
 * be used as one.
 */
export class JoinFile extends Schema.Class<JoinFile>("lignum/JoinFile")({
  ...Struct.omit(Deployment.fields, ["values"]),
  rollup: RollupConfig,
  /**
   * The existing chain that the rollup settles, and where its validators answer. Absent if a sequencer makes the
   * blocks.
   */
  source: Schema.optionalKey(DeployedSource),
  validators: Schema.optionalKey(Schema.Array(Schema.Struct({ publicKey: ValidatorKey, url: HttpUrl }))),
  /** The wait that the team has promised. Files of 0.4.0 and earlier lack it. */
  settleWithin: Schema.optionalKey(FiniteDuration),
  /**
   * The account that pays for a source's blocks: the one that ran `lignum deploy` last. Other accounts only register.
   */
  payer: Schema.optionalKey(Address),
  /** Former replaceable values, oldest first, with which a newcomer can check an earlier link. */
  earlier: Schema.optionalKey(Schema.Array(ReplaceableValues).check(Schema.isMaxLength(maxEarlierValues))),
  /** Absent if each prover has a ledger of its own. */
  ledger: Schema.optionalKey(LedgerConfig),
  /** Multiaddresses of provers to connect to first. */
  bootstrap: defaulting(Schema.Array(PeerText), []),
  /** Settings that suit this L1. Only a development chain has a URL for all provers. */
  l1: Schema.Struct({
    url: Schema.optionalKey(HttpUrl),
    confirmations: Schema.optionalKey(natural),
    pollInterval: Schema.optionalKey(PositiveDuration)
  }),
  /**
   * Folders of the proving keys, and of the setup's points for UltraHonk. Relative paths start at this file's folder.
   */
  proving: Schema.Struct({ keys: Schema.Array(Schema.String), setup: Schema.optionalKey(Schema.String) }),
  /** Settings that suit the rollup's blocks. */
  settling: Schema.Struct({
    blocksPerUpdate: natural,
    maxBlocks: natural,
    patience: Schema.optionalKey(FiniteDuration),
    profitableOnly: Schema.optionalKey(Schema.Boolean),
    headStart: Schema.optionalKey(FiniteDuration)
  })
}) {}

type Identity = Pick<JoinFile, "chainId" | "genesis" | "registry">

/** Whether two join files have the same chain id, genesis checkpoint and registry address. */
export const isSameRollup = (one: Identity, other: Identity): boolean =>
  one.chainId === other.chainId && one.genesis === other.genesis && one.registry === other.registry

/** Writes a `join.json`. */
export const writeJoinFile = Effect.fn("writeJoinFile")(function*(path: string, join: JoinFile) {
  yield* writeJson(path, yield* Effect.orDie(Schema.encodeEffect(JoinFile)(join)))
})

/**
 * Reads a `join.json` without checking its fields. If it is a copy from a link, its paths are confined from then on.
 */
export const readJoinDocument = (path: string) =>
  Effect.filterOrFail(
    readDocument(path, "lignum deploy --config rollup.json"),
    ({ json }) => valueAt(json, "blockGas") === undefined || valueAt(json, "registry") !== undefined,
    () =>
      new ConfigurationUnusable({
        path,
        reason: "it is a rollup's configuration. Use the join.json that `lignum deploy` wrote beside it"
      })
  ).pipe(Effect.flatMap(guardCopy))

/** Reads a `join.json`. */
export const readJoinFile = (path: string) =>
  Effect.flatMap(readJoinDocument(path), (document) => decodeDocument(JoinFile, document))
