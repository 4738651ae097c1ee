/** A STAND-IN for Docker Compose: turns the services of `ops/compose` into containers. */
import { Record } from "effect"
import { load } from "js-yaml"
import { execFileSync } from "node:child_process"
import { cpSync, existsSync, mkdirSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { textOf } from "../documents/pages.ts"

const { services } = load(textOf("ops/compose/compose.yaml"))
const scraped = load(textOf("ops/compose/prometheus.yml")).scrape_configs
  .map(({ static_configs: [{ targets }] }) => targets[0].split(":"))

const OWNER = "1000650000:0"

/** Prepares a start of a program. Its files are in `folder`, and stay there for the next start. */
export const prepare = (program, folder, { files, join: joinFile, keys, proxy, urls }) => {
  const { command, environment, mem_limit: limit, tmpfs, user, volumes } = services[program]
  const expand = (text) => text.replace(/\$\{(\w+):[-?](.*)\}/, (_, name, usual) => ({ OWNER, ...urls })[name] ?? usual)
  const [own, tmp] = [join(folder, "own"), join(folder, "tmp")]
  if (!existsSync(folder)) {
    for (const path of [own, tmp]) mkdirSync(path, { recursive: true })
    for (const [name, content] of Object.entries({ ...files[program], "join.json": joinFile })) {
      writeFileSync(join(own, name), content, { mode: 0o600 })
    }
    if (program === "node") cpSync(keys, join(own, "keys"), { recursive: true })
    execFileSync("chown", ["-R", OWNER, folder])
  }
  const [uid, gid] = expand(user).split(":").map(Number)
  return {
    args: command.map(expand),
    env: { ...Record.map(environment ?? {}, (value) => expand(String(value))), ...proxy },
    mounts: [`${own}:${volumes[0].split(":")[1]}:rw`, `${tmp}:${tmpfs[0].split(":")[0]}:rw`],
    user: uid,
    groups: [gid],
    mebibytes: 1_024 * /^(\d+)g$/.exec(expand(limit))[1],
    port: Number(scraped.find(([name]) => name === program)[1]),
    probes: ["/readyz"],
    names: [program]
  }
}
