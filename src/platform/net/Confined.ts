/**
 * Keeps the names that a stranger has given from leading into the operator's own network.
 *
 * A name that is public when it is checked can be private a moment later. So each connection checks the addresses that
 * it is about to use. The table is one for the process, as DNS is, so that no reader of an address can miss the rule.
 */
import { Effect, Record, Schema } from "effect"
import dns from "node:dns"
import { isIP, type LookupFunction } from "node:net"
import { privateZones, type Zone, zoneOf } from "./Zones.ts"

export const Zones = Schema.Array(Schema.Literals(["public", "reserved", ...privateZones]))

/** The zones that each name may lead to. */
export const Confinements = Schema.Record(Schema.String, Zones)
export type Confinements = typeof Confinements.Type

const confined = new Map<string, ReadonlyArray<Zone>>()

/** A hostile validator can announce new names without end. Each reading of `join.json` renews the names in use. */
const maxConfined = 10_000

/** An IP address cannot change, so it needs no entry. */
export const confine = (host: string, zones: ReadonlyArray<Zone>): void => {
  if (isIP(host) !== 0) return
  // Deleting first moves the name to the end of the map, whose start is evicted.
  confined.delete(host.toLowerCase())
  confined.set(host.toLowerCase(), zones)
  if (confined.size > maxConfined) confined.delete(confined.keys().next().value!)
}

export const confinements = (): Confinements => Record.fromEntries(confined)

export const confineAll = (all: Confinements): void => Object.entries(all).forEach((entry) => confine(...entry))

export const isConfined = (host: string): boolean => confined.has(host.toLowerCase())

export const mayConnect = (host: string, ip: string): boolean => {
  return confined.get(host.toLowerCase())?.includes(zoneOf(ip)) ?? true
}

/** The option `lookup` of a socket or an agent. */
export const lookup: LookupFunction = (host, options, done) => {
  if (!isConfined(host)) return dns.lookup(host, options, done)
  dns.lookup(host, { ...options, all: true }, (error, found) => {
    if (error !== null) return done(error, [])
    const allowed = found.filter(({ address }) => mayConnect(host, address))
    const [first] = allowed
    if (first === undefined) return done(new Error(`${host} now leads to an address that a link may not name`), [])
    return options.all ? done(null, allowed) : done(null, first.address, first.family)
  })
}

/** All IP addresses of a host. A name that cannot be resolved has none. */
export const addressesOf = (host: string): Effect.Effect<ReadonlyArray<string>> =>
  Effect.callback((resume) => {
    dns.lookup(host, { all: true }, (_error, found = []) => resume(Effect.succeed(found.map(({ address }) => address))))
  })
