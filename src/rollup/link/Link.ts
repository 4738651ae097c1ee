/**
 * The link that a team publishes, such as `http://team.example:4600/#1f0c…`, and the file that its server gives out.
 */
import { Schema } from "effect"
import { JoinFile } from "../../chains/JoinFile.ts"
import { fingerprintOf, publicPart, withoutPassword } from "../../chains/link/Fields.ts"
import { readCurrentDigest } from "./PublishedKeys.ts"

/**
 * Returns the rollup's link: a server's URL with the rollup's fingerprint.
 *
 * @param url of a validator or a `watch`. Default: the first validator's. A sequencer's rollup has none, and gets
 *   undefined.
 */
export function linkOf(join: JoinFile, url: string): string
export function linkOf(join: JoinFile, url?: string): string | undefined
export function linkOf(join: JoinFile, url = join.validators?.[0]?.url): string | undefined {
  return url && `${withoutPassword(url).replace(/\/$/, "")}/#${fingerprintOf(join)}`
}

/**
 * Like {@link linkOf}, with the digest of the proving-key folders that are published beside the file `joinPath`, if
 * there are any.
 */
export const publishedLinkOf = (joinPath: string, join: JoinFile, url?: string): string | undefined => {
  const link = linkOf(join, url)
  const digest = readCurrentDigest(joinPath)
  return link && digest ? `${link}-${digest}` : link
}

/** The answer to `GET /join.json`. */
export const servedJoin = (join: JoinFile): string => JSON.stringify(Schema.encodeSync(JoinFile)(publicPart(join)))
