/**
 * Judges the contracts that a rollup's bridges trust, for `check deployment` and `review`. Pure.
 *
 * A contract that pretends to be another one is a fault. What an honest team may also do is a warning. Example: in the
 * line A, X, B, where only X has foreign code, X gets a warning, because B lets it answer bridges. If B resumes at a
 * checkpoint, it disowns A and X, and a remark is left. If the file calls B the first, that is a fault in both cases.
 */
import { Struct } from "effect"
import type { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import { isDevelopmentChain } from "../../domain/DevelopmentChain.ts"
import type { Address } from "../../domain/Hash.ts"
import { mockCure, mockDanger } from "../../domain/MockProofs.ts"
import { maxBlocksPerHint } from "../../chains/l1/contracts/CreationSearch.ts"
import type { Contract, KnownMember, Lineage, Member, Verifier } from "./Lineage.ts"

/** The levels of a finding, the worst first. */
export const levels = ["fault", "warning", "unchecked", "remark"] as const

/** One finding against trusting a rollup's contracts. */
export interface Doubt {
  readonly about: "creation" | "line" | "verifierCode"
  readonly level: typeof levels[number]
  readonly text: string
  /** Replaces the default advice. */
  readonly cure?: string
}

type Doubts = ReadonlyArray<Doubt>

/** What the rollup's files and the reader's proving-key folders say. */
export interface Claims {
  readonly deployment: Deployment
  /**
   * The `StateUpdate` contract that must have the file's verifiers. A review has none, because its keys are the next
   * ones.
   */
  readonly office?: Address | undefined
  /** The proof systems of the proving-key folders. */
  readonly systems?: ReadonlyArray<string>
}

/** Returns a function that makes a list of one finding on this topic. */
const doubtsAbout = (about: Doubt["about"]) => (level: Doubt["level"], text: string): Doubts => [{ about, level, text }]
const ofCreation = doubtsAbout("creation")
const ofLine = doubtsAbout("line")
const ofVerifier = doubtsAbout("verifierCode")

/** Says that a contract's creation transaction was not found, and how to supply it. */
const notFound = (contract: string): string =>
  `the creation of ${contract} was not found. Put the team's successors.json beside join.json, or use an archive node`

/** Says that another contract has created this one, so its storage cannot be trusted. */
export const fromFactory = (contract: string): string =>
  `${contract} was created by another contract, which can have written anything into its storage. ` +
  "lignum creates each contract with a transaction of its own"

/** Says that a contract was not created in the blocks where the deployment's file places it. */
const misplaced = (contract: string, { block }: Deployment): string =>
  `no transaction in the ${maxBlocksPerHint} blocks from block ${block} on created ${contract}`

/**
 * Returns no finding if a transaction with lignum's code created the contract, "unchecked" if the creation was not
 * found, and otherwise a fault.
 */
const judgeCreation = ({ address, creation, name }: Contract, deployment: Deployment): Doubts => {
  const contract = `${name} (${address})`
  switch (creation) {
    case "lignum":
      return []
    case "other":
      return ofCreation(
        "fault",
        `${contract} was created by other code, which can have written anything into its storage`
      )
    case "factory":
      return ofCreation("fault", fromFactory(contract))
    case "misplaced":
      return ofCreation("fault", misplaced(contract, deployment))
    case "not found":
      return ofCreation("unchecked", notFound(contract))
  }
}

/**
 * Lists the findings against a verifier: unlisted, of doubtful origin, with other or unsafe keys, or accepting junk.
 */
const judgeVerifier = (verifier: Verifier, member: Address, { deployment, office, systems = [] }: Claims): Doubts => {
  const { acceptsJunk, address, creation, folder, id, isOn, matches } = verifier
  // The id counts, too: a second entry of the same verifier would survive its switch-off.
  const listed = Object.entries(deployment.proofSystems)
  const [system] = listed.find(([, each]) => each.id === id && each.verifier === address) ?? []
  const isFirst = member === deployment.stateUpdate
  if (member === office && system === undefined && (isOn || isFirst)) {
    const hidden = `the contract StateUpdate was created with the verifier ${address}, which the file does not have ` +
      `as proof system ${id}. Its maker may be able to prove false blocks`
    const ifStale = isFirst ? "" : ". If the file is older than the last upgrade, check the new one"
    return ofCreation("fault", hidden + ifStale)
  }
  const which = `the verifier ${address} of StateUpdate ${member}`
  if (creation === "factory") return ofVerifier("fault", fromFactory(which))
  if (creation === "misplaced") return ofVerifier("fault", misplaced(which, deployment))
  const isStated = member === office && system !== undefined
  // Development chains run on mock verifiers.
  const isPublic = !isDevelopmentChain(deployment.chainId)
  const lax = acceptsJunk
    ? ofVerifier(isPublic ? "warning" : "remark", `the verifier ${address} accepts an invented proof`)
    : []
  if (folder === undefined) {
    if (isStated && systems.includes(system)) {
      const ifEarlier = "If that folder is from before an upgrade, pass the current one with --keys, too"
      return ofVerifier("fault", `${which} has other keys than your folder for ${system}. ${ifEarlier}`)
    }
    return [...lax, ...ofVerifier("unchecked", `you gave no proving-key folder for ${which}. Pass it with --keys`)]
  }
  if (matches === undefined) return [...lax, ...ofVerifier("unchecked", notFound(which))]
  if (!matches) {
    const other = `${which} reports your ${folder.system} keys, but was not created from their folder`
    if (acceptsJunk) return ofVerifier("fault", `${other}, and accepts an invented proof`)
    // An honest upgrade can replace a verifier's code, and keep its keys.
    return isStated
      ? ofVerifier("fault", other)
      : ofVerifier("warning", `${other}. Pass its own folder with --keys, too`)
  }
  if (folder.forgeable !== undefined) return ofVerifier("fault", `${which} is unsafe: ${folder.forgeable}`)
  if (!isPublic || !folder.developmentOnly || verifier.isMock) return lax
  return ofVerifier("warning", `${which} has development keys, whose maker can forge proofs`)
}

/** Lists the findings against a contract with lignum's code: its creation, its linked addresses and its verifiers. */
const judgeKnown = (member: KnownMember, claims: Claims): Doubts => {
  const { address, links, name, verifiers } = member
  const { deployment } = claims
  return [
    ...judgeCreation(member, deployment),
    ...Struct.keys(links).filter((link) => links[link] !== deployment[link]).flatMap((link) => {
      return ofLine(
        "fault",
        `${name} (${address}) has ${links[link]} as its \`${link}\` instead of ${deployment[link]}`
      )
    }),
    ...verifiers.flatMap(({ builtIn }) => builtIn === undefined ? [] : judgeCreation(builtIn, deployment)),
    ...verifiers.flatMap((verifier) => judgeVerifier(verifier, address, claims))
  ]
}

const foreign = "whose code is not lignum's, and which can declare any block proven"

/** Lists the findings against a contract that is or was active. Foreign code gets a warning. */
const judgeServed = (member: Member, claims: Claims): Doubts =>
  member.name === "foreign"
    ? ofLine("warning", `bridges go on believing ${member.address}, ${foreign}`)
    : judgeKnown(member, claims)

/** Lists the findings against a scheduled successor: a warning for foreign code, or else a remark and its checks. */
const judgeNamed = (member: Member, claims: Claims): Doubts => {
  const named = `a decision has named the successor ${member.address}`
  if (member.name === "foreign") return ofLine("warning", `${named}, ${foreign}`)
  const remark = member.name === "WindDown" ? `${named}, which ends the rollup` : named
  return [...ofLine("remark", remark), ...judgeSkip(member, "will skip"), ...judgeKnown(member, claims)]
}

/**
 * Judges a contract that a recovery has disowned. A bridge that has pinned it still trusts it. A forged successor may
 * be a thief's, from which the team has recovered, but only the deployer can have forged the first contract.
 */
const judgeDisowned = (member: Member, claims: Claims): Doubts => {
  const doubts = judgeServed(member, claims)
  const faults = doubts.filter(({ level }) => level === "fault")
  const advice = `no bridge should pin the disowned ${member.address}`
  if (doubts.length === 0) return []
  if (faults.length === 0) return ofLine("remark", `${advice}, which is not known to be sound`)
  const isFirst = member.address === claims.deployment.stateUpdate
  return faults.flatMap((fault) => {
    return isFirst && fault.about === "creation" ? [fault] : ofLine("warning", `${advice}, because ${fault.text}`)
  })
}

/** Returns a remark if a successor resumes at a checkpoint without proofs (ST-11), and otherwise nothing. */
const judgeSkip = (member: Member, skips: string): Doubts => {
  if (member.name === "foreign" || member.resumesAt === undefined) return []
  const { address, resumedRoot, resumesAt } = member
  const advice = resumedRoot === undefined ? "" : `, so confirm that the L2 has had the state root ${resumedRoot}`
  return ofLine("remark", `the successor ${address} ${skips} the proofs up to checkpoint ${resumesAt} (ST-11)${advice}`)
}

/**
 * Checks that the line of contracts on L1 begins with the one that the file calls the first. A contract that is
 * activated twice overwrites its predecessor in the registry, which cuts the line.
 */
const judgeStart = (served: ReadonlyArray<Member>, { stateUpdate }: Deployment): Doubts => {
  const line = served.map(({ address }) => address)
  const first = `the file calls ${stateUpdate} the first StateUpdate`
  if (!line.includes(stateUpdate)) return ofLine("fault", `${first}, but the line on L1 does not lead back to it`)
  const hidden = line.slice(line.indexOf(stateUpdate) + 1)
  return hidden.length === 0 ? [] : ofLine("fault", `${first}, and hides its predecessor ${hidden.join(", ")}`)
}

/**
 * Warns of mock verifiers on a public chain. A disowned mock counts too: the rollup resumed without proofs, so none of
 * its earlier blocks was ever proven.
 */
const judgeMocks = (served: ReadonlyArray<Member>, named: Member | undefined, { deployment }: Claims): Doubts => {
  if (isDevelopmentChain(deployment.chainId)) return []
  const hasMock = (member: Member): boolean =>
    member.name !== "foreign" && member.verifiers.some(({ isMock }) => isMock)
  const warning = (text: string): Doubts => [{ about: "verifierCode", level: "warning", text, cure: mockCure }]
  if (deployment.mockProofs || served.some(hasMock)) return warning(mockDanger)
  return named && hasMock(named)
    ? warning(`anyone can forge the proofs of the successor ${named.address}, which has a mock`)
    : []
}

/** Lists all that speaks against trusting a rollup, the worst first. */
export const doubtsOf = ({ fixed, named, served }: Lineage, claims: Claims): Doubts => {
  // Only its creation shows that a contract which claims to resume has no predecessor in its storage.
  const resumed = served.findIndex((each) => {
    return each.name !== "foreign" && each.resumesAt !== undefined && each.creation === "lignum"
  })
  const trusted = resumed < 0 ? served.length : resumed + 1
  return [
    ...judgeStart(served, claims.deployment),
    ...judgeMocks(served, named, claims),
    ...fixed.flatMap((contract) => judgeCreation(contract, claims.deployment)),
    ...named === undefined ? [] : judgeNamed(named, claims),
    ...served.flatMap((member) => judgeSkip(member, "has skipped")),
    ...served.slice(0, trusted).flatMap((member) => judgeServed(member, claims)),
    ...served.slice(trusted).flatMap((member) => judgeDisowned(member, claims))
  ].toSorted((a, b) => levels.indexOf(a.level) - levels.indexOf(b.level))
}
