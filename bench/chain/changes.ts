/**
 * The acts in which L1 reverts, and the validators decide. The contracts have their default delays,
 * and L1's clock jumps.
 */
import { toHex32 } from "../../src/domain/Hash.ts"
import { readRequests, writeStandIn } from "../rig/StandIn.ts"
import { type Act, differing, none, some } from "./Act.ts"
import { accountOf, type Network } from "./Network.ts"
import { lignum, until } from "./Programs.ts"

const provenBatches = ({ programs }: Network): ReadonlyArray<number> =>
  readRequests(programs.at("keys")).flatMap(({ block, outcome }) =>
    block !== undefined && outcome === "done" ? [block] : []
  )

/**
 * Moves L1's clock to nine tenths of a limit of idleness, and waits for an alarm. Returns the seconds that are left.
 */
const warnedBefore = async (network: Network, code: string, limit: number): Promise<number> => {
  const { contracts, contracts: { client } } = network
  const since = await client.readContract({ ...await contracts.stateUpdate(), functionName: "idleSince" })
  const left = async (): Promise<number> => limit + Number(since - (await client.getBlock()).timestamp)
  await contracts.passTime(await left() - limit / 10)
  await Promise.all(["watch", "post1"].map((server) => network.alarm(server, code)))
  return left()
}

const revertUnproven = async ({ contracts, contracts: { client, join } }: Network): Promise<void> => {
  const call = { ...await contracts.stateUpdate(), account: accountOf(9), gas: 1_000_000n }
  await contracts.passTime(join.rollup.parameters.proofDeadline)
  await client.waitForTransactionReceipt({
    hash: await client.writeContract({ ...call, functionName: "announceRevert" })
  })
  await contracts.passTime(join.rollup.parameters.proofDeadline)
  const all = await contracts.checkpoints()
  const tip = await contracts.tip()
  const oldest = all.findIndex(({ number }) => number > tip)
  await client.writeContract({ ...call, functionName: "revertUnproven", args: [all[oldest - 1]!, all[oldest]!] })
  await until("the revert", () => client.readContract({ ...contracts.registry, functionName: "generation" }))
}

export const revert: Act = async (network) => {
  const { contracts, programs } = network
  const { idleFallback, proofDeadline } = contracts.join.rollup.parameters
  programs.start("watch", lignum(`watch --join join.json --l1 ${network.url("l1")} --port ${network.port("watch")}`))
  // Without ether, the prover proves batches that it cannot settle.
  const { address } = accountOf(1)
  await contracts.client.setBalance({ address, value: 0n })
  await until(
    "proofs that wait",
    async () => Math.min(await contracts.head(), ...provenBatches(network).slice(-1)) > await contracts.tip() + 8
  )
  await programs.kill("prover")
  // The kill may have come between the last proofs and the node's store.
  const tip = await contracts.tip()
  const proofs = provenBatches(network)
  const waiting = new Set(proofs.slice(0, -2).filter((batch) => batch > tip))

  const beforeTurns = await warnedBefore(network, "TurnsNear", idleFallback)
  const beforeRevert = await warnedBefore(network, "RevertNear", proofDeadline)
  const headers = await network.ledger(1, await contracts.head())
  await revertUnproven(network)
  await contracts.client.setBalance({ address, value: 10n ** 20n })
  await programs.kill("watch")
  network.startProver()
  await network.settleMore()
  return [
    some("warned-before-turns", beforeTurns, "s"),
    some("warned-before-revert", beforeRevert, "s"),
    none("changed-by-revert", differing(headers, await network.ledger(1, headers.length)), "headers"),
    some("proven-before-revert", waiting.size, "batches"),
    none(
      "proven-twice",
      provenBatches(network).slice(proofs.length).filter((batch) => waiting.has(batch)).length,
      "batches"
    )
  ]
}

export const sum = lignum("decide approval-0.json approval-1.json approval-2.json --config rollup.json")

export const decide = async (network: Network, decision: string, ...words: ReadonlyArray<string>): Promise<void> => {
  const { programs } = network
  await programs.run([...lignum(`propose ${decision} --config rollup.json --out ${decision}.json`), ...words])
  for (const i of [0, 1, 2]) {
    const approve = `validator approve ${decision}.json --key-file validator-${i}.key --join join.json --l1 ${
      network.url("l1")
    } --yes`
    programs.write(`approval-${i}.json`, await programs.run(lignum(approve)))
  }
  await programs.run(sum)
}

export const handOver: Act = async (network) => {
  const { comet, contracts, programs } = network
  await programs.kill("validator3")
  await comet.prune(3)
  await network.createValidator(4)
  network.startValidator(4)
  network.configure({ validators: [0, 1, 2, 4].map((i) => `validator-${i}.json`) })
  await decide(network, "hand-over")
  for (const i of [0, 1]) network.shareFiles(i)
  await until("the newcomer's start", async () => programs.read("validator4.log").includes("starts at L1's checkpoint"))
  // Without validator 2, each certificate needs the newcomer.
  await programs.kill("validator2")
  const settled = await network.settleMore()
  network.startValidator(2)
  const head = await contracts.head()
  const [own, right] = await Promise.all([4, 1].map(async (i) => (await network.batches(i, head))[0]!.header.hash))
  return [some("settled-with-newcomer", settled, "batches"), none("newcomer-differs", Number(own !== right), "headers")]
}

export const upgrade: Act = async (network) => {
  const { contracts, programs } = network
  writeStandIn(programs.at("keys2"), { manifest: { verifyingKeys: toHex32(2n) } })
  programs.write("keys2/HashVerifier.sol", programs.read("keys2/HashVerifier.sol").replace("uint256(1)", "uint256(2)"))
  network.configure({ proofSystems: [{ keys: "keys2" }] })
  await decide(network, "upgrade")
  await contracts.passTime(contracts.join.rollup.parameters.successionDelay)
  await programs.run(sum)
  await programs.kill("prover")
  network.startProver("--proving-keys keys2")
  const isInstalled = (await contracts.stateUpdate()).address !== contracts.join.stateUpdate
  return [some("settled-with-new-program", isInstalled ? await network.settleMore() : 0, "batches")]
}
