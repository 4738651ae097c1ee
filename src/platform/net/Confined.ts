/**
 * Keeps host names from untrusted sources from resolving into the operator's own network (DNS rebinding).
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

/**
 * The maximum number of confined host names. A hostile validator can announce new ones without end. Each reading of
 * `join.json` renews those in use.
 */
const maxConfined = 10_000

/**
 * Restricts a host name to IP addresses in `zones`, for the whole process. Does nothing for an IP address, which cannot
 * change.
 */
export const confine = (host: string, zones: ReadonlyArray<Zone>): void => {
  if (isIP(host) !== 0) return
  // Deleting first moves the name to the end of the map, whose start is evicted.
  confined.delete(host.toLowerCase())
  confined.set(host.toLowerCase(), zones)
  if (confined.size > maxConfined) confined.delete(confined.keys().next().value!)
}

/** Returns a snapshot of all confined host names, each with the IP zones that it may resolve to. */
export const confinements = (): Confinements => Record.fromEntries(confined)

/** Restricts each host name in `all` to its IP zones, for the whole process. */
export const confineAll = (all: Confinements): void => Object.entries(all).forEach((entry) => confine(...entry))

/** Whether a host name is restricted to certain IP zones, ignoring case. */
export const isConfined = (host: string): boolean => confined.has(host.toLowerCase())

/** Whether `host` may be reached at `ip`. Always true for a host that is not confined. */
export const mayConnect = (host: string, ip: string): boolean => {
  return confined.get(host.toLowerCase())?.includes(zoneOf(ip)) ?? true
}

/** A DNS `lookup` for sockets and agents that drops the addresses outside a confined host's zones. */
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

/** Resolves a host to all of its IP addresses. Returns none if the lookup fails. */
export const addressesOf = (host: string): Effect.Effect<ReadonlyArray<string>> =>
  Effect.callback((resume) => {
    dns.lookup(host, { all: true }, (_error, found = []) => resume(Effect.succeed(found.map(({ address }) => address))))
  })
