import { assert, it } from "@effect/vitest"
import { Result } from "effect"
import { checkpointDigest, genesisCheckpoint, QuorumCertificate } from "../../src/domain/Checkpoint.ts"
import { ValidatorSet, verifyCertificate } from "../../src/domain/QuorumCertificate.ts"
import { certify, checkCertificate, validatorKeys } from "../../src/laboratory/ModelCertificates.ts"
import { alice, headers } from "../proofs/fixture.ts"

const setOf = (seed: string, epoch = 0n) => {
  const [first, ...rest] = validatorKeys(seed, 4).map(({ publicKey }) => publicKey)
  return new ValidatorSet({ epoch, publicKeys: [first!, ...rest] })
}

const checkpointAt = (number: number) => genesisCheckpoint(headers[number]!.ref, headers[number]!.stateRoot)

it.each([
  ["a node", verifyCertificate],
  ["a simulation", checkCertificate]
])("CP-2: %s accepts a simulated certificate only for its checkpoint, chain, validators and signers", (_, check) => {
  const set = setOf("own")
  const domain = { chainId: 1n, registry: alice, epoch: 0n }
  const checkpoint = checkpointAt(0)
  const certificate = certify(checkpointDigest(domain, checkpoint.id), "own", 4)
  assert.isTrue(Result.isSuccess(check(set, domain, checkpoint, certificate)))
  const others = [
    check(set, domain, checkpointAt(1), certificate),
    check(set, { ...domain, chainId: 2n }, checkpoint, certificate),
    check(setOf("other"), domain, checkpoint, certificate),
    check(setOf("own", 1n), domain, checkpoint, certificate),
    check(set, domain, checkpoint, new QuorumCertificate({ ...certificate, signers: 15n }))
  ]
  assert.deepStrictEqual(others.filter(Result.isSuccess), [])
})
