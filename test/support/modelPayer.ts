/**
 * A model L1 with four validators, and an account on it.
 */
import { Context, Effect, Layer } from "effect"
import { L1 } from "../../src/chains/l1/L1.ts"
import { BlockRef } from "../../src/domain/Block.ts"
import { genesisCheckpoint } from "../../src/domain/Checkpoint.ts"
import { defaultParameters } from "../../src/domain/contracts/ProtocolParameters.ts"
import { toHex32 } from "../../src/domain/Hash.ts"
import * as Chain from "../../src/laboratory/ModelChain.ts"
import { consensusAccount, modelValidators } from "../../src/laboratory/ModelConsensus.ts"
import * as ModelL1 from "../../src/laboratory/ModelL1.ts"
import { modelAccount } from "./modelPosting.ts"

export const genesis = genesisCheckpoint(new BlockRef({ number: 0, hash: toHex32(1n) }), toHex32(1n))

export const openModelPayer = Effect.fnUntraced(function*(options = {}) {
  const l1 = Chain.layer({
    parameters: defaultParameters,
    genesis,
    validators: modelValidators("payer", 4),
    ...options
  })
  const services = yield* Layer.build(Layer.provideMerge(ModelL1.layer(consensusAccount), l1))
  const chain = Context.get(services, Chain.ModelChain)
  const account = modelAccount(chain, Context.get(services, L1))
  return { services, chain, account, line: Context.get(services, ModelL1.ModelLine) }
})
