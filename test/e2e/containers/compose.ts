/** A STAND-IN for Docker's engine: turns the services of `ops/compose`, as Compose reads them, into containers. */
import { load } from "js-yaml"
import { execFileSync } from "node:child_process"
import { cpSync, existsSync, mkdirSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { textOf } from "../documents/pages.ts"

export const servicesWith = (variables) => {
  const words = "--env-file /dev/null --file - --profile * config --format json".split(" ")
  const options = { input: textOf("ops/compose/compose.yaml"), env: { PATH: process.env.PATH, ...variables } }
  return JSON.parse(execFileSync("docker-compose", words, { ...options, stdio: "pipe" })).services
}

const scraped = load(textOf("ops/compose/prometheus.yml")).scrape_configs
  .map(({ static_configs: [{ targets }] }) => targets[0].split(":"))

const OWNER = "1000650000:0"

/** Prepares a start of a program. Its files are in `folder`, and stay there for the next start. */
export const prepare = (program, folder, { files, join: joinFile, keys, proxy, urls }) => {
  const { command, environment, mem_limit: limit, tmpfs, user, volumes } = servicesWith({ OWNER, ...urls })[program]
  const own = join(folder, "own")
  const tmp = join(folder, "tmp")
  if (!existsSync(folder)) {
    for (const path of [own, tmp]) mkdirSync(path, { recursive: true })
    for (const [name, content] of Object.entries({ ...files[program], "join.json": joinFile })) {
      writeFileSync(join(own, name), content, { mode: 0o600 })
    }
    if (program === "node") cpSync(keys, join(own, "keys"), { recursive: true })
    execFileSync("chown", ["-R", OWNER, folder])
  }
  const [uid, gid] = user.split(":").map(Number)
  return {
    args: command,
    env: { ...environment, ...proxy },
    mounts: [`${own}:${volumes[0].target}:rw`, `${tmp}:${tmpfs[0].split(":")[0]}:rw`],
    user: uid,
    groups: [gid],
    mebibytes: limit / 2 ** 20,
    port: Number(scraped.find(([name]) => name === program)[1]),
    probes: ["/readyz"],
    names: [program]
  }
}
