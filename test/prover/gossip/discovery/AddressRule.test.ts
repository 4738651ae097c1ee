import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import { mayDial, privateZones, zoneOf } from "../../../../src/platform/net/Zones.ts"
import { endpointOf, rangeOf } from "../../../../src/prover/gossip/discovery/AddressRule.ts"
import { GossipConfig } from "../../../../src/prover/node/NodeConfig.ts"

const words = (text: string) => text.trim().split(/\s+/)

describe("the addresses that a node dials for a peer", () => {
  it("public ones are allowed, also next to a private range", () => {
    const open = words(
      "1.2.3.4 9.255.255.255 11.0.0.0 100.128.0.1 172.15.255.255 172.32.0.0 223.1.1.1 2600::1 2a01:4f8::1"
    )
    for (const ip of open) assert.isTrue(mayDial(ip, new Set()), ip)
  })

  it("a private one needs a bootstrap address in its own range", () => {
    const pairs = ["10.0.0.1 10.255.3.4", "100.64.0.1 100.127.0.1", "127.0.0.1 127.9.9.9", "172.16.0.1 172.31.0.1"]
    const ranges = [...pairs, "192.168.0.1 192.168.9.9", "::1 0:0:0:0:0:0:0:1", "fd12::1 fc00::2"].map(words)
    for (const [bootstrap, neighbour] of ranges) {
      const allowed = ranges.map(([, ip]) => ip).filter((ip) => mayDial(ip, new Set([zoneOf(bootstrap)])))
      assert.deepStrictEqual(allowed, [neighbour])
      assert.isFalse(mayDial(neighbour, new Set(["public"])))
    }
  })

  it("metadata services, special ranges and other forms of IPv4 within IPv6 are never allowed", () => {
    const never = words(`
      169.254.169.254 100.100.100.200 168.63.129.16 fd00:ec2::254 0.0.0.0 0.1.2.3 224.0.0.1 255.255.255.255
      198.18.0.1 :: fe80::1 fec0::1 ff02::1 ::ffff:169.254.169.254 ::ffff:0:0 64:ff9b:: 64:ff9b::1 ::10.0.0.1
      ::ffff:0:a00:1 64:ff9b::a00:1 64:ff9b:1::a00:1 2002:a00:1::1 2001:0:1:2::3 localhost 2130706433 0x7f.1 010.0.0.1
    `)
    for (const ip of never) assert.isFalse(mayDial(ip, new Set([...privateZones, zoneOf(ip)])), ip)
  })

  it("a mapped or NAT64 address counts as the IPv4 address inside it", () => {
    const forms = words("::ffff:1.2.0.0 ::FFFF:102:0 0:0:0:0:0:ffff:0102:0000 64:ff9b::1.2.0.0 64:ff9b::102:0")
    for (const ip of forms) assert.deepStrictEqual([zoneOf(ip), rangeOf(ip)], ["public", "1.2"], ip)
    assert.deepStrictEqual(words("::ffff:127.0.0.1 ::ffff:a00:1").map(zoneOf), ["127.0.0.0/8", "10.0.0.0/8"])
  })

  it("only plain TCP counts", () => {
    assert.deepStrictEqual(endpointOf("/dns4/a.example/tcp/9000"), { protocol: "dns4", host: "a.example", port: 9_000 })
    const others = words(`
      /unix/%2Frun%2Fa.sock /dnsaddr/a.example/tcp/1 /ip4/1.2.3.4 /ip4/1.2.3.4/udp/1 /ip4/1.2.3.4/tcp/0 nonsense
      /ip4/1.2.3.4/tcp/1/ws /ip4/1.2.3.4/tcp/1/ip4/10.0.0.1/tcp/1 /ip6zone/eth0/ip6/fe80::1/tcp/1
    `)
    for (const address of others) assert.isUndefined(endpointOf(address), address)
  })

  it("a range is a /16 or a /32, and private addresses have none", () => {
    const ips = words("1.2.3.4 1.2.200.1 1.3.3.4 2600:1::1 2600:1:ffff::1 2600::1 10.0.0.1")
    assert.deepStrictEqual(ips.map(rangeOf), ["1.2", "1.2", "1.3", "2600:1", "2600:1", "2600:0", undefined])
  })

  it("`gossip.announce` takes only what others can dial", () => {
    const decode = (it: string) =>
      Schema.decodeUnknownSync(GossipConfig)({ listen: ["/ip4/0.0.0.0/tcp/1"], announce: [it] })
    assert.deepStrictEqual(decode("/dns4/a.example/tcp/9000").announce, ["/dns4/a.example/tcp/9000"])
    for (const address of words("/ip4/0.0.0.0/tcp/9000 /ip6/::/tcp/9000 /ip4/1.2.3.4/tcp/0 a.example:9000")) {
      assert.throws(() => decode(address), /an address that others can dial/)
    }
  })
})
