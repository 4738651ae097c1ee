/**
 * Finds the ways in which a confined program could still act as its user, and so get that user's keys. They depend on
 * the kernel, the user, and what the operator has allowed.
 */
import { accessSync, constants } from "node:fs"
import { followLinks, isWithin } from "../../files/ResolveInside.ts"
import type { Variables } from "./Environment.ts"
import { addedIn } from "./LandlockVersions.ts"
import { needsSockets, usesGpu } from "./PathRules.ts"
import { findProxy, listPorts, portOf } from "./Ports.ts"

export interface Exposure {
  /** A clause that says what is open. */
  readonly problem: string
  /** An instruction that closes it, without a full stop. */
  readonly cure: string
}

export interface Situation {
  /** The version of Landlock. */
  readonly version: number
  readonly userId: number
  readonly variables: Variables
  readonly allowWrite: ReadonlyArray<string>
  readonly allowPorts: ReadonlyArray<number>
  /** The URLs of remote signers, which sign for anyone who reaches them. */
  readonly signers: ReadonlyArray<string>
  /** The sockets, and folders of sockets, through which this user can run commands. */
  readonly commandSockets: ReadonlyArray<string>
}

const canWrite = (path: string): boolean => {
  try {
    accessSync(path, constants.W_OK)
    return true
  } catch {
    return false
  }
}

/**
 * Finds the sockets of this user's login session, terminal multiplexer and SSH agent, and of container engines. The
 * shipped units hide the first three, and their user cannot use the others.
 */
export const findCommandSockets = (userId: number): ReadonlyArray<string> => {
  const { SSH_AUTH_SOCK: agent, TMUX: tmux } = process.env
  const engines = ["/run/docker.sock", "/run/podman/podman.sock", "/run/containerd/containerd.sock"]
  const machines = [
    "/var/lib/incus/unix.socket",
    "/var/snap/lxd/common/lxd/unix.socket",
    "/run/libvirt/libvirt-sock-rw"
  ]
  const sessions = [`/run/user/${userId}`, `/tmp/tmux-${userId}`, tmux?.split(",")[0], agent]
  return [...sessions, ...engines, ...machines].filter((path) => path !== undefined).filter(canWrite).map(followLinks)
}

const asService = "Run the node as a user of its own, with a shipped unit or container"

/** Lists what stays open to a confined program, the gravest first. */
export function* listExposures(
  { allowPorts, allowWrite, commandSockets, signers, userId, variables, version }: Situation
): Generator<Exposure> {
  if (userId === 0) yield { problem: "it runs as root, who owns the system's files", cure: asService }

  // A program that may make sockets in /tmp can put its own in the place of tmux's.
  const writable = [...allowWrite, ...usesGpu(variables) ? ["/tmp"] : []].map(followLinks)
  const reachesAll = version < addedIn.sockets && needsSockets({ allowWrite, variables })
  for (const socket of commandSockets) {
    if (reachesAll || writable.some((path) => isWithin(socket, path) || isWithin(path, socket))) {
      yield { problem: `its GPU or \`proving.allowWrite\` opens ${socket}, which runs commands`, cure: asService }
    }
  }

  const ports = listPorts(variables, allowPorts)
  if (ports.length > 0 && version < addedIn.ports) {
    yield {
      problem: `it may use port ${ports[0]}, and this kernel cannot close the others`,
      cure: "Use Linux 6.7 or later"
    }
  }
  const proxy = findProxy(variables)
  for (const port of signers.map(portOf)) {
    if (port !== undefined && ports.includes(port)) {
      yield {
        problem: `it may use port ${port}, which the remote signer has too`,
        cure: "Give the signer another port"
      }
    }
    if (proxy !== undefined) {
      yield {
        problem: `the proxy in ${proxy} could relay it to the remote signer`,
        cure: "Start the node without a proxy"
      }
    }
  }
}
