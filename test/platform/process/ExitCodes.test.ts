// @module-tag realtime
/**
 * The shipped units start a program again unless it exits with 2. So a cause that can end by itself must not have that
 * code.
 */
import { Effect, Exit, Layer } from "effect"
import { describe, expect, it } from "vitest"
import { listenCure, listenExitCode, listenProblem } from "../../../src/domain/ListenFault.ts"
import { listenHttp } from "../../../src/platform/net/HttpListener.ts"
import { listen, makeSecret } from "../../../src/platform/net/SecureSocket.ts"
import { exitCode } from "../../../src/platform/process/RunMain.ts"
import { layerSqlite } from "../../../src/platform/sql/Sqlite.ts"
import { openApiPort } from "../../../src/prover/api/ApiPort.ts"
import { expectFree } from "../../../src/prover/checks/NetworkChecks.ts"
import { defaultLibp2pGossip } from "../../../src/prover/gossip/libp2p/Options.ts"
import * as Libp2pGossip from "../../../src/prover/gossip/Libp2pGossip.ts"
import { domain } from "../../prover/gossip/peers.ts"
import { run, useFolder } from "../../support/files.ts"

const { at } = useFolder()

const serve = (address) => listenHttp(Layer.empty, address, { connections: 1 })

const listeners = {
  "a validator, post and watch": serve,
  "a node's API": (address) => openApiPort({ ...address, hostNames: [] }),
  "a node's check of its ports": (address) => expectFree(address, "api.port"),
  "a host": (address) =>
    Effect.flatMap(makeSecret(at("secret")), (secret) => listen({ secret, at: address, speaks: () => true })),
  "the gossip": ({ host, port }) =>
    Libp2pGossip.make({ ...defaultLibp2pGossip, domain, listen: [`/ip4/${host}/tcp/${port}`] })
}

const endOf = (start) => Effect.map(Effect.flip(start), (error) => [exitCode(Exit.fail(error)), error.message])

describe.each(Object.entries(listeners))("the port of %s", (_, open) => {
  it("exits with 1 on an address that the machine lacks, and names both causes", async () => {
    // The range is reserved for documentation. Listening sends nothing.
    const end = await run(Effect.scoped(endOf(open({ host: "192.0.2.7", port: 0 }))))
    expect(end).toEqual([
      1,
      expect.stringMatching(/does not have that address .*192\.0\.2\.7.*typing mistake.*comes up late/)
    ])
  })

  it("exits with 2 if it is in use", async () => {
    const taken = Effect.map(serve({ host: "127.0.0.1", port: 0 }), (url) => ({
      host: "127.0.0.1",
      port: Number(new URL(url).port)
    }))
    expect(await run(Effect.scoped(endOf(Effect.flatMap(taken, open))))).toEqual([
      2,
      expect.stringMatching(/is in use/)
    ])
  })
})

it.each([
  ["getaddrinfo ENOTFOUND vpn.example", 1, /does not have that address.*check the address in `api\.host`/],
  ["getaddrinfo EAI_AGAIN vpn.example", 1, /comes up late/],
  [
    "listen EACCES: permission denied 0.0.0.0:80",
    2,
    /lacks the permission: choose a port from 1024 on in `api\.port`$/
  ],
  ["listen EAFNOSUPPORT: address family not supported :::80", 2, /no IPv6: choose an IPv4 address/]
])("%s has its own remedy", (reason, code, words) => {
  expect(listenExitCode(reason)).toBe(code)
  expect(`${listenProblem("port 80", reason)}: ${listenCure(reason, "in `api.port`")}`).toMatch(words)
})

it("a locked database file exits with 1, also as a cause or a defect, and an unusable one with 2", async () => {
  const open = (file) => Layer.build(layerSqlite(file, { exclusive: true, busyTimeout: 0 }))
  const locked = await run(Effect.scoped(Effect.andThen(open(at("node.db")), Effect.flip(open(at("node.db"))))))
  const missing = await run(Effect.scoped(Effect.flip(open(at("none/node.db")))))
  const exits = [
    Exit.fail(locked),
    Exit.die(locked),
    Exit.fail(new Error("wrapped", { cause: locked })),
    Exit.fail(missing),
    Exit.die(missing)
  ]
  expect(exits.map(exitCode)).toEqual([1, 1, 1, 2, 2])
})
