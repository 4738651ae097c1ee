/**
 * Reaches the jobs of a running node through its HTTP API, which every node has.
 */
import { Effect, FileSystem, Redacted } from "effect"
import { join } from "node:path"
import { readSecret } from "../../platform/net/SecureSocket.ts"
import { mostListed } from "../../prover/api/Api.ts"
import { connectApi } from "../../prover/api/ApiClient.ts"
import type { JobState } from "../../prover/jobs/Jobs.ts"
import type { NodeConfig } from "../../prover/node/NodeConfig.ts"
import { apiTokenFile } from "../../prover/node/NodeFiles.ts"
import { publishedIn } from "../support/runningNode.ts"
import type { Desk } from "./desk.ts"

/** Returns the job operations of a running node over its HTTP API. All but `list` and `show` read the API token. */
export const deskOverApi = Effect.fnUntraced(function*({ api, data }: NodeConfig) {
  const fs = yield* FileSystem.FileSystem
  const url = yield* publishedIn(data)
  const reader = yield* connectApi(url)
  // Only what needs the token reads its file.
  const actor = readSecret(api.tokenFile ?? join(data, apiTokenFile)).pipe(
    Effect.flatMap((secret) => connectApi(url, Redacted.make(Redacted.value(secret).toHex()))),
    Effect.provideService(FileSystem.FileSystem, fs)
  )
  const list = Effect.fnUntraced(function*(state: JobState | undefined, most: number) {
    const jobs = yield* reader.jobs(state, Math.min(most, mostListed))
    if (jobs.length === mostListed && most > mostListed)
      yield* Effect.logWarning(`a running node lists only its newest ${mostListed} jobs: stop it to see more`)
    return jobs
  })
  return {
    list,
    show: reader.job,
    retry: (job) => Effect.flatMap(actor, ({ retry }) => retry(job)),
    endPauses: () => Effect.flatMap(actor, ({ endPauses }) => endPauses),
    forget: (block) => Effect.flatMap(actor, ({ forget }) => forget(block)),
    spec: (job) => Effect.flatMap(actor, ({ jobSpec }) => jobSpec(job)),
    proofFile: (id) => Effect.flatMap(actor, ({ proofFile }) => proofFile(id))
  } satisfies Desk
})
