/** What lignum offers to programs and scripts, as lines like `flag lignum node --json`. It asks the program itself. */
import * as NodeHttpServer from "@effect/platform-node/NodeHttpServer"
import { Context, Effect, Layer, Option, Redacted } from "effect"
import { HttpRouter } from "effect/http"
import { readFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { parseSync } from "vite"
import packageJson from "../../../package.json" with { type: "json" }
import { JoinFile } from "../../../src/chains/JoinFile.ts"
import { conditions } from "../../../src/domain/Condition.ts"
import { makeOperator } from "../../laboratory/simulation/EagerOperator.ts"
import { simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { encodedOf, sectionsOf } from "../../../src/platform/config/TypedJson.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { serveApi } from "../../../src/prover/api/ApiServer.ts"
import { metrics } from "../../prover/api/allMetrics.ts"
import { NodeConfig, nodeFields } from "../../../src/prover/node/NodeConfig.ts"
import { NodeService } from "../../../src/prover/node/NodeService.ts"
import { ledgerRoutes } from "../../../src/rollup/ledger/LedgerServer.ts"
import { StatedRollup } from "../../../src/rollup/config/RollupFile.ts"
import { helpOf } from "../../cli/help.ts"
import { quietly } from "../../laboratory/simulation/virtual.ts"
import { worldOf } from "../../laboratory/simulation/world.ts"

const flagLines = (command, { aliases, description, name }) => {
  const choices = /\(choices: ([^)]+)\)$/.exec(Option.getOrElse(description, () => ""))?.[1].split(", ") ?? []
  return [
    ...[`--${name}`, ...aliases].map((flag) => `flag ${command} ${flag}`),
    ...choices.map((choice) => `choice ${command} --${name} ${choice}`)
  ]
}

const commandLines = ([command, { args = [], flags, globalFlags = [] }]) => [
  `command ${command}`,
  ...args.map(({ name }, place) => `argument ${command} ${place + 1} ${name}`),
  ...[...flags, ...(command === "lignum" ? globalFlags : [])].flatMap((flag) => flagLines(command, flag))
]

/** The names of all fields below a schema, like `l1.url` or `proofSystems[].keys`. */
const namesIn = (schema, name) => {
  const ast = encodedOf(schema)
  if (ast._tag === "Union") return ast.types.flatMap((member) => namesIn(member, name))
  if (ast._tag === "Arrays") return [...ast.elements, ...ast.rest].flatMap((entry) => namesIn(entry, `${name}[]`))
  const entries = ast._tag === "Objects" ? ast.indexSignatures.map(({ type }) => ["*", type]) : []
  const below = [...sectionsOf(ast), ...entries].flatMap(([key, type]) => namesIn(type, `${name}.${key}`))
  return below.length > 0 ? below : [name.slice(1)]
}

const files = { "prover.json": NodeConfig, "rollup.json": StatedRollup, "join.json": JoinFile }

const fieldLines = () => [
  ...Object.entries(files).flatMap(([file, { ast }]) => namesIn(ast, "").map((name) => `field ${file} ${name}`)),
  // Each command that takes a node's --config takes these, too. No help lists all of them.
  ...nodeFields.flatMap(({ flag, variable }) => [`field-flag --${flag}`, `variable ${variable}`])
]

/** The routes that a layer adds to its router. */
const routesOf = Effect.fnUntraced(function*(layer) {
  const found = []
  const note = (routes) => Effect.sync(() => void found.push(...routes.map(({ method, path }) => `${method} ${path}`)))
  const router = { ...yield* HttpRouter.make, addAll: note, add: (method, path) => note([{ method, path }]) }
  yield* Layer.build(
    Layer.provide(layer, [Layer.succeed(HttpRouter.HttpRouter, router), NodeHttpServer.layerHttpServices])
  )
  return found.filter((route) => route !== "* *")
})

const account = simulatedAccount(1)

/** The routes of a node, which runs on models of L1 and the ledger, and those of a ledger's server. */
const routeLines = Effect.gen(function*() {
  const node = yield* makeOperator({ name: "node", account })
  yield* node.start
  const supervisor = Option.getOrThrow(yield* node.supervisor)
  const ports = Context.add(Context.merge(node.ports, node.roles), Alarms, node.alarms)
  const service = yield* Effect.provideContext(
    NodeService.make({ account, chainId: 1n }, supervisor, () => Effect.void),
    ports
  )
  let routes = []
  const port = { url: "", serve: (layer) => Effect.map(routesOf(layer), (found) => void (routes = found)) }
  yield* Effect.provideContext(
    serveApi(port, Redacted.make(new Uint8Array(32))),
    Context.add(ports, NodeService, service)
  )
  const ofLedger = yield* Effect.provideContext(routesOf(ledgerRoutes), ports)
  return [...routes.map((route) => `route ${route}`), ...ofLedger.map((route) => `ledger-route ${route}`)]
}).pipe(Effect.scoped, Effect.provide([worldOf("surface", { provers: [account] }), quietly]))

const declaresType = /^(TSInterface|TSTypeAlias|Class)Declaration$/

/** The types that a source exports. An import shows only values, so they are read from the source. */
const typesOf = (file) =>
  parseSync(file, readFileSync(file, "utf8")).program.body.flatMap(({ declaration, source, specifiers, type }) => {
    if (type !== "ExportNamedDeclaration" && type !== "ExportAllDeclaration") return []
    if (declaration) return declaresType.test(declaration.type) ? [declaration.id.name] : []
    const offered = source?.value.startsWith(".") ? typesOf(join(dirname(file), source.value)) : []
    if (type === "ExportAllDeclaration") return offered
    return specifiers.filter(({ local }) => offered.includes(local.name)).map(({ exported }) => exported.name)
  })

const entryPoints = Object.keys(packageJson.exports).flatMap((name) => /^\.\/(\w+)$/.exec(name)?.[1] ?? [])

const exportLines = Effect.forEach(entryPoints, (entry) => {
  const file = join(packageRoot, "src", entry, "index.ts")
  return Effect.map(Effect.promise(() => import(file)), (values) => [
    ...Object.keys(values).map((name) => `export lignum/${entry} ${name}`),
    ...typesOf(file).map((name) => `type lignum/${entry} ${name}`)
  ])
})

export const surface = Effect.gen(function*() {
  return new Set([
    ...(yield* helpOf([])).flatMap(commandLines),
    ...fieldLines(),
    ...yield* routeLines,
    ...[...metrics].map(([name, { type }]) => `metric ${name} ${type}`),
    ...Object.keys(conditions).map((code) => `condition ${code}`),
    ...(yield* exportLines).flat()
  ])
})
