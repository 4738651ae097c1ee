/**
 * `lignum quote`: asks a running node for a transaction's fee and for the `maxProverFee` to sign (FM-5).
 */
import { Console, Effect, Option, Schema } from "effect"
import { Command, Flag } from "effect/cli"
import { ProverGas } from "../domain/Amount.ts"
import { ether, exactAmount, exactEther, gwei } from "../domain/Ether.ts"
import { Quote, type SettlementShare } from "../domain/fees/Quote.ts"
import { FeeControllerRpcs } from "../prover/roles/fees/FeeController.ts"
import { callOverHttp } from "../prover/rpc/HttpRpc.ts"
import { typedFlag } from "./support/typedFlag.ts"
import { quoteVariable } from "../chains/UrlsVariable.ts"
import { required } from "./support/urlFlags.ts"
import { printLines } from "./support/output.ts"
import * as Shared from "./support/sharedFlags.ts"
import { HttpUrl } from "../chains/JoinFile.ts"

/** A whole number from 0 to `maximum`, which may exceed 53 bits. */
const amount = (maximum: bigint) => Schema.BigIntFromString.check(Schema.isBetweenBigInt({ minimum: 0n, maximum }))

/** Formats a factor given in millionths, like "×1.25". */
const multiplier = (millionths: bigint): string => `×${Number(millionths) / 1e6}`
/** Formats an integer with commas between thousands, like "11,000". */
const grouped = (value: bigint): string => value.toLocaleString("en-US")

/** A table of three columns. The second is aligned to the right. */
const table = (rows: ReadonlyArray<readonly [string, string, string]>): ReadonlyArray<string> => {
  const width = (column: 0 | 1) => Math.max(...rows.map((row) => row[column].length))
  const names = width(0)
  const values = width(1)
  return rows.map(([name, value, remark]) => `${name.padEnd(names)}  ${value.padStart(values)}  ${remark}`.trimEnd())
}

/**
 * Returns the quote's remark on the settlement fee: the L1 gas or cost per block that it is a share of, and the gas
 * price.
 */
const explainSettlementShare = ({ blockCost, gasPerBlock, l1GasPrice }: SettlementShare): string =>
  blockCost === undefined
    ? `share of ${grouped(gasPerBlock)} L1 gas a block · ${gwei(l1GasPrice)}`
    : `share of the ${ether(blockCost)} that a block costs the rollup at ${gwei(l1GasPrice)}`

/**
 * Formats a quote: a table of the proving and settlement fees, then the `maxProverFee` that suffices for
 * `blocks` blocks.
 */
const quoteLines = (
  { block, maxProverFee, parts, price, priceBound, proverGas, total }: Quote,
  blocks: number
): ReadonlyArray<string> => {
  const { proverFee, rulePrice, settlement, signalMultiplier } = parts
  return [
    `as of block ${block}, for a transaction of ${grouped(proverGas)} prover gas`,
    "",
    ...table([
      [
        "proving",
        ether(proverFee),
        `${grouped(proverGas)} prover gas · ${gwei(price)} (base price ${gwei(rulePrice)} ${
          multiplier(signalMultiplier)
        } from price votes)`
      ],
      settlement === null
        ? ["settlement", "-", "the L1 gas price is not known yet"]
        : ["settlement", ether(settlement.share), explainSettlementShare(settlement)],
      ["total", ether(total), "without any fee that the L2 charges for execution"]
    ]),
    "",
    `within ${blocks} ${blocks === 1 ? "block" : "blocks"}, proving costs at most ${
      exactAmount(priceBound)
    } per prover gas:`,
    `sign maxProverFee ${maxProverFee} (${exactEther(maxProverFee)}); a lower price is charged as it is`
  ]
}

export const quote = Command.make(
  "quote",
  {
    rpc: typedFlag("rpc", HttpUrl).pipe(
      Flag.withDescription("URL of a running node, as `lignum devnet --rpc-port` prints it"),
      Flag.withDefault(undefined),
      (flag) => required(flag, quoteVariable, "--rpc, or set LIGNUM_RPC_URL")
    ),
    proverGas: typedFlag("prover-gas", amount((1n << 32n) - 1n)).pipe(
      Flag.withDescription("Prover gas of the transaction (a transfer: 11000)")
    ),
    blocks: Flag.Int("blocks").pipe(
      Flag.withSchema(Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 1_000 }))),
      Flag.withDescription("Number of blocks for which the signed cap must suffice (default 10)"),
      Flag.withDefault(10)
    ),
    overdue: typedFlag("overdue", amount((1n << 64n) - 1n).pipe(Schema.annotateEncoded({ typedAs: "gas" }))).pipe(
      Flag.withDescription("Highest overdue prover gas to allow for (default: any backlog)"),
      Flag.optional
    ),
    highestSignal: typedFlag(
      "highest-signal",
      Schema.BigIntFromString.check(Schema.isBetweenBigInt({ minimum: 1_000_000n, maximum: (1n << 32n) - 1n }))
    ).pipe(
      Flag.withDescription("Highest raise by price votes to allow for, in millionths (default: any)"),
      Flag.optional
    ),
    json: Shared.json("Print one JSON object as the last line; amounts are wei")
  },
  Effect.fn(function*({ blocks, highestSignal, json, overdue, proverGas, rpc }) {
    const answer = yield* callOverHttp(FeeControllerRpcs, rpc, (fees) =>
      fees.quote({
        proverGas: ProverGas.make(proverGas),
        blocks,
        ...(Option.isSome(overdue) ? { overdue: ProverGas.make(overdue.value) } : {}),
        ...(Option.isSome(highestSignal) ? { highestSignal: highestSignal.value } : {})
      }))
    if (json)
      return yield* Console.log(yield* Schema.encodeEffect(Schema.fromJsonString(Schema.toCodecJson(Quote)))(answer))
    yield* printLines(quoteLines(answer, blocks))
  })
).pipe(
  Command.withExamples([
    {
      command: "lignum quote --rpc http://127.0.0.1:8645 --prover-gas 11000",
      description: "Price a transfer that stays valid for ten blocks"
    },
    {
      command: "lignum quote --rpc http://127.0.0.1:8645 --prover-gas 11000 --blocks 3 --overdue 0 --json",
      description: "Assume no overdue proofs; print JSON"
    }
  ])
)
