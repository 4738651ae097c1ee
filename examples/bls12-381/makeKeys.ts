/** Turns this folder into a proving-key folder. The keys are for DEVELOPMENT: whoever runs this could forge proofs. */
import { spawnSync } from "node:child_process"
import { randomUUID } from "node:crypto"
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { concat, keccak256 } from "viem"
import { encodePoint, type VerifyingKey } from "./groth16.ts"

process.chdir(import.meta.dirname)
if (existsSync("manifest.json")) {
  console.error("This folder has keys already, and a deployed verifier would refuse new ones. Use a new copy of it.")
  process.exit(2)
}

for (
  const [program, ...words] of [
    "circom2 counter.circom --r1cs --wasm --prime bls12381",
    "snarkjs powersoftau new bls12381 6 0.ptau",
    `snarkjs powersoftau contribute 0.ptau 1.ptau -e=${randomUUID()}`,
    "snarkjs powersoftau prepare phase2 1.ptau 2.ptau",
    "snarkjs groth16 setup counter.r1cs 2.ptau 0.zkey",
    `snarkjs zkey contribute 0.zkey counter.zkey -e=${randomUUID()}`,
    "snarkjs zkey export verificationkey counter.zkey key.json"
  ].map((line) => line.split(" "))
) {
  const { error, status } = spawnSync(program!, words, { stdio: "inherit" })
  if (error !== undefined) console.error(`Cannot start ${program}. Add the project's node_modules/.bin to your PATH.`)
  if (status !== 0) process.exit(1)
}
for (const file of ["0.ptau", "1.ptau", "2.ptau", "0.zkey"]) rmSync(file)

const key = JSON.parse(readFileSync("key.json", "utf8")) as VerifyingKey
const points = Object.entries({
  ALPHA: key.vk_alpha_1,
  BETA: key.vk_beta_2,
  GAMMA: key.vk_gamma_2,
  DELTA: key.vk_delta_2,
  ...Object.fromEntries(key.IC.map((point, i) => [`IC${i}`, point]))
})
const verifyingKeys = keccak256(concat(points.map(([, point]) => encodePoint(point))))

const constants = [
  "// SPDX-License-Identifier: MIT",
  "pragma solidity ^0.8.37;",
  `bytes32 constant KEY_HASH = ${verifyingKeys};`,
  ...points.map(([name, point]) => `bytes constant ${name} = hex"${encodePoint(point).slice(2)}";`)
]
writeFileSync("Key.sol", `${constants.join("\n")}\n`)

const manifest = {
  system: "groth16-bls12-381",
  protocol: 2,
  command: ["node", "prover.ts"],
  verifier: "BlsVerifier.sol",
  verifyingKeys,
  developmentOnly: true
}
writeFileSync("manifest.json", `${JSON.stringify(manifest, undefined, 2)}\n`)
