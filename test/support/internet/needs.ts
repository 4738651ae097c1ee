/** What the test network needs of the machine. */
import { spawnSync } from "node:child_process"

const programs: ReadonlyArray<string> = ["ip", "tc", "nft", "nsenter", "setpriv", "unshare", "python3"]

const kernelFeatures: string = [
  "ip tuntap add mode tun",
  "ip link add type veth",
  "tc qdisc add dev lo root tbf rate 1mbit burst 8k latency 1ms",
  "nft 'add table probe; add chain probe out { type nat hook postrouting priority 0; masquerade; }'"
].join(" && ")

const needs: Readonly<Record<string, string>> = {
  ...Object.fromEntries(programs.map((name) => [`the program ${name}`, `command -v ${name}`])),
  "root, with the right to make network namespaces": "unshare --net test -w /proc/sys/net/ipv4/ip_forward",
  "a kernel with TUN, veth, tbf and NAT": `unshare --net sh -c "${kernelFeatures}"`
}

/** Says why the test network cannot run on this machine. Returns undefined if it can. */
export const whyNoInternet = (): string | undefined => {
  const missing = Object.entries(needs).find(([, probe]) => spawnSync("sh", ["-c", probe]).status !== 0)
  return missing && `The test network needs ${missing[0]}.`
}
