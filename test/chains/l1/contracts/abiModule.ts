/** Writes `abi.ts` from the compiler's output, in the form that viem's `parseAbi` reads. */

/** A struct goes by its Solidity name, without that of its contract. */
const typeOf = ({ components, internalType, type }) =>
  components === undefined ? type : internalType.replace(/^struct (\w+\.)?/, "")

const declare = (parameter) =>
  [typeOf(parameter), parameter.indexed && "indexed", parameter.name].filter(Boolean).join(" ")

const list = (parameters) => `(${parameters.map(declare).join(", ")})`

const structsOf = (parameter) =>
  parameter.components === undefined ? [] : [
    ...parameter.components.flatMap(structsOf),
    `struct ${typeOf(parameter).replace(/\[.*/, "")} { ${
      parameter.components.map((field) => `${declare(field)};`).join(" ")
    } }`
  ]

const signatureOf = ({ inputs = [], name, outputs = [], stateMutability, type }) =>
  type === "receive" ? "receive() external payable" : [
    `${type === "constructor" ? type : `${type} ${name}`}${list(inputs)}`,
    stateMutability !== "nonpayable" && stateMutability,
    outputs.length > 0 && `returns ${list(outputs)}`
  ].filter(Boolean).join(" ")

const constantOf = ([name, { abi }]) => {
  const structs = new Set(abi.flatMap(({ inputs = [], outputs = [] }) => [...inputs, ...outputs].flatMap(structsOf)))
  const lines = [...structs, ...new Set(abi.map(signatureOf))].map((line) => `  "${line}"`)
  return `export const ${name[0].toLowerCase()}${name.slice(1)}Abi = parseAbi([\n${lines.join(",\n")}\n])`
}

export const abiModule = (contracts) => `/**
 * ABIs of the L1 contracts as typed constants for viem. Do not edit:
 * \`npx vitest run test/chains/l1/contracts/Abi.test.ts -u\` writes this file.
 */
import { parseAbi } from "viem"

export { creditKinds, reserves } from "../../../domain/contracts/Rewards.ts"

${Object.entries(contracts).map(constantOf).join("\n\n")}

/** All errors that a call to \`StateUpdate\` can return: its own, its verifiers' and its vault's. */
export const settlementErrorsAbi = [
  ...stateUpdateAbi,
  ...groth16BatchVerifierAbi,
  ...ultraHonkVerifierAbi,
  ...rewardVaultAbi
].filter(
  (item) => item.type === "error"
)
`
