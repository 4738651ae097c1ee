/**
 * Plays hostile servers and a hostile network against a node, a mirror and `watch`, in virtual time. DNS is a stand-in.
 * `LIGNUM_TEST_SEEDS=20` plays more seeds.
 */
import * as NodeFileSystem from "@effect/platform-node/NodeFileSystem"
import { expect } from "@effect/vitest"
import { Duration, Effect, Layer, Random, Schema } from "effect"
import dns from "node:dns"
import { cpSync, mkdirSync, readFileSync, rmSync } from "node:fs"
import { HttpClient } from "effect/http"
import { afterEach, beforeEach, vi } from "vitest"
import { JoinFile } from "../../../src/chains/JoinFile.ts"
import { L1Client } from "../../../src/chains/l1/L1Client.ts"
import { decodeAnnouncement } from "../../../src/chains/link/Announcement.ts"
import { ensureJoinFileFromLink } from "../../../src/chains/link/Copy.ts"
import { emptyListing } from "../../../src/chains/link/Listing.ts"
import { askAnnouncements, LinkHttp } from "../../../src/chains/link/Requests.ts"
import { startsWith } from "../../../src/domain/source/Terms.ts"
import { validatorKeys } from "../../../src/laboratory/ModelCertificates.ts"
import { linkOf } from "../../../src/rollup/link/Link.ts"
import { seatsReader } from "../../chains/link/seats.ts"
import { whole } from "../../chains/link/whole.ts"
import { temporaryFolder } from "../../e2e/examples/guideShell.ts"
import { refusal, test, wait } from "../validator/committee.ts"
import { falsePayer, HostileNetwork } from "./hostileNetwork.ts"
import { filesAreIdle, l1Url, Node, Server, Watch, writeJoin } from "./programs.ts"

beforeEach(() => {
  vi.spyOn(dns, "lookup").mockImplementation((_host, _options, done) => done(null, [{ address: "1.1.1.1", family: 4 }]))
})
afterEach(() => vi.restoreAllMocks())

const urlAt = (port) => `http://validator:${port}`
const dearer = [{ fromBatch: 3, floor: 9_000n, blockGas: 100, blockTime: Duration.seconds(10) }]

/** The team's validator has the team's file. Three others follow the link, and the attacker has the last one's key. */
const play = (name, body, size = 4) =>
  test(name, function*(world, ...members) {
    const folder = yield* temporaryFolder
    const newcomer = Object.assign(world.mirror(), { key: validatorKeys("newcomer", 1)[0] })
    const ports = new Map([...members, newcomer].map((member, i) => [member, i + 1]))
    const team = { seats: members, payer: whole.payer, seated: members.map(({ key }) => key.publicKey) }
    const { chainId, genesis, registry } = world.join
    const fileNow = () => ({
      ...whole,
      chainId,
      genesis,
      registry,
      payer: team.payer,
      validators: team.seats.map((member) => ({ publicKey: member.key.publicKey, url: urlAt(ports.get(member)) })),
      ledger: { url: urlAt(ports.get(members[0])) },
      bootstrap: [`/dns4/validator/tcp/${9_000 + ports.get(members[0])}`]
    })
    const keys = [...ports.keys()].map(({ key }) => key.publicKey)
    const attacker = { file: fileNow(), keys, rollup: world.join, team: members[0].key, traitor: members.at(-1).key }
    const network = new HostileNetwork(size === 1 ? { ...attacker, traitor: newcomer.key } : attacker)
    const stage = { network, seated: () => team.seated }
    const at = (name) => `${folder}/${name}/join.json`
    const publish = () => writeJoin(at("team"), fileNow())
    const l1 = { chainId, urls: [l1Url], reader: seatsReader(team) }

    yield* Effect.gen(function*() {
      mkdirSync(`${folder}/team`)
      publish()
      const first = new Server(stage, at("team"), members[0], 1)
      yield* first.start()
      const link = linkOf(Schema.decodeSync(JoinFile)(fileNow()))
      const linked = function*(name, Kind, ...more) {
        yield* ensureJoinFileFromLink(link, at(name))
        const program = new Kind(stage, at(name), ...more)
        yield* program.start()
        return program
      }
      const validators = [first]
      for (const [member, port] of [...ports].slice(1)) validators.push(yield* linked(`v${port}`, Server, member, port))
      const readers = {
        node: yield* linked("node", Node),
        mirror: yield* linked("mirror", Server, world.mirror(), 20),
        watch: yield* linked("watch", Watch)
      }
      const move = function*() {
        yield* first.stop()
        ports.set(members[0], first.port = 10)
        publish()
        yield* first.start()
      }
      const expectTrueAddresses = () => {
        const { bootstrap, ledger, payer, validators: listed } = fileNow()
        expect(readers.node.moved).toMatchObject({ ledger: ledger.url, bootstrap })
        for (const { addresses } of [readers.mirror, readers.watch, ...validators.slice(1, 3)]) {
          expect(addresses).toEqual({ ledger: ledger.url, validators: listed, payer })
        }
      }
      yield* wait(60)
      yield* body({ at, expectTrueAddresses, folder, link, move, network, publish, readers, team, validators, world })
    }).pipe(
      Effect.scoped,
      Effect.provideService(L1Client, l1),
      Effect.provideService(LinkHttp, Layer.succeed(HttpClient.HttpClient, network.client))
    )
  }, { size, outside: filesAreIdle, layer: NodeFileSystem.layer })

for (let seed = 1; seed <= Number(process.env["LIGNUM_TEST_SEEDS"] ?? 2); seed++) {
  play(`five minutes after the last fault, all have the true addresses and terms (seed ${seed})`, function*(given) {
    const { at, expectTrueAddresses, folder, move, network, publish, readers, team, validators, world } = given
    const [first, second, third, traitor, newcomer] = validators
    const { mirror, node, watch } = readers
    cpSync(`${folder}/v2`, `${folder}/backup`, { recursive: true })
    const events = {
      *move() {
        yield* move()
        network.captured.add(1)
      },
      *handOver() {
        team.seats = [first, second, third, newcomer].map(({ member }) => member)
        team.seated = team.seats.map(({ key }) => key.publicKey)
        yield* world.handOver(team.seated)
        publish()
        yield* traitor.stop()
        network.captured.add(traitor.port)
      },
      *changeTerms() {
        for (const { member } of validators) member.termsFile = dearer
        yield* wait(5)
      },
      *replacePayer() {
        team.payer = `0x${"8".repeat(40)}`
        publish()
        yield* wait(5)
      },
      *restoreValidators() {
        yield* second.stop()
        rmSync(`${folder}/v2`, { recursive: true })
        cpSync(`${folder}/backup`, `${folder}/v2`, { recursive: true })
        yield* second.start()
        yield* first.start()
      },
      *restartReaders() {
        for (const reader of [mirror, node, watch]) yield* reader.start()
      }
    }
    const expectNothingFalse = () => {
      for (const { terms } of [mirror, watch, ...validators]) expect(startsWith(dearer, terms)).toBe(true)
      for (const name of ["node", "mirror", "watch"]) expect(readFileSync(at(name), "utf8")).not.toContain(falsePayer)
    }

    network.isHostile = true
    for (const event of yield* Random.shuffle(Object.values(events))) {
      yield* event()
      for (let steps = yield* Random.nextIntBetween(1, 8); steps > 0; steps--) {
        yield* wait(10)
        expectNothingFalse()
      }
    }
    network.isHostile = false
    yield* wait(300)

    expect(Object.values(network.played).every((count) => count > 20), JSON.stringify(network.played)).toBe(true)
    expectTrueAddresses()
    expect([mirror.terms, watch.terms]).toEqual([dearer, dearer])
    for (const reader of [mirror, node, watch]) expect(yield* reader.codes()).not.toContain("LinkSilent")
    const listings = (yield* askAnnouncements(urlAt(20))).map((signed) => decodeAnnouncement(signed).listing)
    expect(listings.slice(1)).toEqual([emptyListing, emptyListing, emptyListing])

    // The mirror takes over a validator's key, and no one has accepted its terms.
    yield* third.stop()
    mirror.member.key = third.member.key
    yield* mirror.start()
    expect(yield* refusal(mirror.member.sign(world.tip.id, 2))).toMatch(/has not accepted the terms/)
  })
}

play(
  "if the only validator moves, its readers raise an alarm, which a restart with the new link cures",
  function*(given) {
    const { at, expectTrueAddresses, link, move, readers } = given
    const silentOnes = () => Effect.filter(Object.keys(readers), (name) => {
      return Effect.map(Effect.gen(() => readers[name].codes()), (codes) => codes.includes("LinkSilent"))
    })
    yield* move()
    yield* wait(7 * 60)
    expect(yield* silentOnes()).toEqual([])
    yield* wait(4 * 60)
    expect(yield* silentOnes()).toEqual(["node", "mirror", "watch"])

    for (const name of [...Object.keys(readers), "v2"])
      yield* ensureJoinFileFromLink(link.replace(":1/", ":10/"), at(name))
    for (const reader of Object.values(readers)) yield* reader.start()
    yield* wait(11 * 60)
    expect(yield* silentOnes()).toEqual([])
    expectTrueAddresses()
  },
  1
)
