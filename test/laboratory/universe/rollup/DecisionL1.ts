/**
 * Stands in for the JSON-RPC provider of the team's commands. It decodes their real transactions, verifies their
 * certificates, and has the model of the contracts execute each in a block of its own. It has no faults.
 */
import { Effect, Option, Result } from "effect"
import { decodeFunctionData, getContractAddress, keccak256, numberToHex, parseTransaction, size } from "viem"
import { checkpointRegistryAbi, stateUpdateAbi } from "../../../../src/chains/l1/contracts/abi.ts"
import { decodeValidators } from "../../../../src/chains/l1/logs/EventDecoder.ts"
import { ProviderError } from "../../../../src/chains/l1/providers/Provider.ts"
import { type Checkpoint, QuorumCertificate } from "../../../../src/domain/Checkpoint.ts"
import { step } from "../../../../src/domain/contracts/Settlement.ts"
import { toAddress } from "../../../../src/domain/Hash.ts"
import * as Quorum from "../../../../src/domain/QuorumCertificate.ts"
import { modelContracts } from "../../../../src/laboratory/ModelChain.ts"
import { errorOf } from "../../../../src/laboratory/ModelExecution.ts"
import { simulatedAccount } from "../../../../src/laboratory/Simulation.ts"
import { compiledContracts } from "../../../../src/rollup/deploy/ConfiguredRollup.ts"
import { createSuccessor } from "../../../../src/rollup/creation/Deploy.ts"
import { answerCall, domainIn, validatorsIn, vault, verifier } from "./ContractViews.ts"
import { upgraded, type World } from "./World.ts"

const build = Effect.runSync(Effect.cached(Effect.orDie(compiledContracts)))

const creator = simulatedAccount(90)

const gas = numberToHex(300_000)

export class DecisionL1 {
  readonly name = "l1"
  readonly #world: World
  readonly #payer: string
  /** The state updates that the team has created, by their addresses. */
  readonly #successors = new Map()
  /** The block of each of the payer's transactions, by its hash. */
  readonly #mined = new Map<string, number>()

  /** @param payer the only account that sends through the provider */
  constructor(world: World, payer: string) {
    this.#world = world
    this.#payer = payer
  }

  readonly request = ({ method, params = [] }) =>
    Effect.flatMap(this.#world.l1.blocks, (blocks) => {
      if (method === "eth_getCode") return this.#codeOf(toAddress(params[0]))
      if (method === "eth_sendRawTransaction") return this.#mine(params[0])
      const answer = this.#answers(blocks)[method]
      if (answer === undefined) return Effect.die(new Error(`the model lacks ${method}`))
      return Effect.sync(() => answer(...params))
    })

  /** Stands in for the deployment of a successor, which needs an EVM. L1 shows the real data of its creation. */
  readonly create = Effect.fnUntraced(function*(this: DecisionL1, resumeAt: Checkpoint) {
    const blocks = yield* this.#world.l1.blocks
    const { number: fromBlock, state: { parameters } } = blocks.at(-1)
    const nonce = this.#successors.size
    const stateUpdate = toAddress(getContractAddress({ from: creator, nonce: BigInt(nonce) }))
    const deployment = { ...modelContracts, vault, provers: creator }
    const verifiers = [{ contracts: [{ name: "verifier", data: () => "0x" }] }]
    const note = (input) => {
      const creation = { from: creator, to: null, nonce: numberToHex(nonce), input }
      const { systems } = blocks[0].state
      this.#successors.set(stateUpdate, { stateUpdate, systems, resumeAt, fromBlock, creation })
      return stateUpdate
    }
    const options = { contracts: yield* build, deployment, parameters, resumeAt, verifiers }
    const deploy = (name, data) => Effect.sync(() => name === "verifier" ? verifier : note(data))
    return { contract: yield* createSuccessor(options, deploy), fromBlock }
  })

  /** Executes a call of the registry or the state update, and returns the number of its block. */
  readonly execute = Effect.fnUntraced(function*(this: DecisionL1, sender: string, data) {
    const { journal, l1 } = this.#world
    const blocks = yield* l1.blocks
    const event = { ...this.#eventOf(blocks, data), sender: toAddress(sender) }
    const tried = step(blocks.at(-1).state, { ...event, at: blocks.at(-1).timestamp + 1n })
    if (Result.isFailure(tried)) {
      return yield* new ProviderError({ reason: `execution reverted: ${errorOf(tried.failure)}`, code: 3 })
    }
    yield* l1.amend((state, at) => Result.getOrThrow(step(state, { ...event, at })))
    const { number } = yield* l1.head
    journal.write("L1", `block ${number}: ${event._tag} by …${sender.slice(-4).toLowerCase()}`)
    return number
  })

  /** Only state updates have code. So a review sees neither a Safe nor the vault's market rules. */
  #codeOf(address) {
    const isStateUpdate = [modelContracts.stateUpdate, upgraded].includes(address) || this.#successors.has(address)
    return Effect.map(build, ({ contracts }) => isStateUpdate ? contracts.StateUpdate.bytecode : "0x")
  }

  #mine(raw) {
    const hash = keccak256(raw)
    if (this.#mined.has(hash)) return Effect.succeed(hash)
    const mining = this.execute(this.#payer, parseTransaction(raw).data)
    return Effect.as(Effect.map(mining, (block) => this.#mined.set(hash, block)), hash)
  }

  #eventOf(blocks, data) {
    const { args, functionName } = decodeFunctionData({ abi: [...checkpointRegistryAbi, ...stateUpdateAbi], data })
    if (functionName === "announceEarlyRevert") {
      return { _tag: "AnnounceEarlyRevert", tipNumber: Number(args[0]), generation: args[1], validUntil: args[2] }
    }
    if (functionName === "installSuccessor") return { _tag: "InstallSuccessor" }
    const [validUntil, signers, signature] = args.slice(-3)
    const certificate = new QuorumCertificate({ signers, signature })
    const domain = domainIn(blocks)
    const signed = (digest) => {
      const signatureHolds = Result.isSuccess(
        Quorum.verifyQuorum(validatorsIn(blocks), digest, certificate, "Decision")
      )
      return { validUntil, certificate, signatureHolds }
    }
    if (functionName === "handOver") {
      const count = size(args[0]) / size(validatorsIn(blocks).publicKeys[0])
      const { publicKeys } = Option.getOrThrow(decodeValidators({ epoch: 0n, keys: args[0], validators: count }))
      const validators = publicKeys.map((key) => ({ key, possessionHolds: true }))
      return { _tag: "HandOver", validators, ...signed(Quorum.handOverDigest(domain, publicKeys, validUntil)) }
    }
    const contract = toAddress(args[0])
    if (functionName === "switchOff") {
      const digest = Quorum.switchOffDigest(domain, contract, args[1], validUntil)
      return { _tag: "SwitchOff", stateUpdate: contract, system: args[1], ...signed(digest) }
    }
    const digest = Quorum.successorDigest(domain, contract, blocks.at(-1).state.office.decisions, validUntil)
    return { _tag: "NameSuccessor", successor: this.#successors.get(contract), ...signed(digest) }
  }

  #answers(blocks) {
    const numberOf = (tag) => tag?.startsWith("0x") ? Number(tag) : blocks.length - 1
    return {
      eth_chainId: () => "0x1",
      eth_blockNumber: () => numberToHex(blocks.length - 1),
      eth_getBlockByNumber: (tag, withTransactions) => {
        const { baseFee, hash, number, timestamp } = blocks[numberOf(tag)]
        const created = [...this.#successors.values()].filter(({ fromBlock }) => fromBlock === number)
        return {
          hash,
          parentHash: blocks[Math.max(number - 1, 0)].hash,
          number: numberToHex(number),
          timestamp: numberToHex(timestamp),
          baseFeePerGas: numberToHex(baseFee),
          gasLimit: numberToHex(60_000_000),
          transactions: withTransactions ? created.map(({ creation }) => creation) : []
        }
      },
      eth_call: (call, tag) => answerCall(blocks.slice(0, numberOf(tag) + 1), this.#successors, call),
      eth_getBalance: () => numberToHex(10n ** 20n),
      eth_getTransactionCount: (_, tag) => {
        return numberToHex([...this.#mined.values()].filter((at) => at <= numberOf(tag)).length)
      },
      eth_maxPriorityFeePerGas: () => "0x1",
      eth_estimateGas: () => gas,
      eth_getTransactionReceipt: (transactionHash) => {
        const block = blocks[this.#mined.get(transactionHash)]
        if (block === undefined) return null
        const place = { transactionHash, blockHash: block.hash, blockNumber: numberToHex(block.number) }
        return { ...place, status: "0x1", gasUsed: gas, effectiveGasPrice: numberToHex(block.gasPrice), logs: [] }
      }
    }
  }
}
