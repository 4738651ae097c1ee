/**
 * A seccomp filter that closes the ways to other programs which Landlock leaves open.
 *
 * Landlock's rule for ports sees only a plain TCP socket's `connect`. MPTCP and SMC fall back to TCP, and Fast Open
 * connects inside `sendto`, so each would reach a closed port. The filter therefore lists the sockets that it allows.
 *
 * A connected pair stays allowed, because runtimes use it as a pipe. A pair for datagrams could send to any socket.
 */

/** The sockets that a program may make, beside those for UDP and netlink, with which it resolves names. */
export interface Sockets {
  readonly hasTcp: boolean
  readonly hasUnix: boolean
}

type Calls = Readonly<Record<"socket" | "pair" | "sendTo" | "sendOne" | "sendMany", number>>

/** Linux's numbers for each processor. With any other one, the filter refuses every call. */
const processors: Partial<Record<string, { readonly id: number; readonly calls: Calls }>> = {
  x64: { id: 0xc000003e, calls: { socket: 41, pair: 53, sendTo: 44, sendOne: 46, sendMany: 307 } },
  arm64: { id: 0xc00000b7, calls: { socket: 198, pair: 199, sendTo: 206, sendOne: 211, sendMany: 269 } }
}

const ioUringSetup = 425
const firstX32Call = 0x40000000
const family = { unix: 1, ipv4: 2, ipv6: 10, netlink: 16 }
const socketType = { mask: 0xf, stream: 1, datagrams: 2, packets: 5 }
const protocol = { usual: 0, tcp: 6, udp: 17 }
const fastOpenFlag = 0x20000000

/** The offsets in `struct seccomp_data`. */
const field = { call: 0, processor: 4, arguments: 16 }

type Code = ReadonlyArray<bigint>

/** One `struct sock_filter` of classic BPF. A comparison that fails skips some instructions. */
const instruction = (operation: number, value: number, skipped = 0): Code => [
  BigInt(operation) | BigInt(skipped) << 24n | BigInt(value) << 32n
]
/** Emits the BPF instruction that loads the 32-bit word at an offset of `seccomp_data` into the accumulator. */
const load = (offset: number): Code => instruction(0x20, offset)
/** Loads the lower half of a call's argument. The kernel ignores the upper half of each argument that is judged here. */
const loadArgument = (index: number): Code => load(field.arguments + 8 * index)
/** Emits the BPF instruction that ANDs the accumulator with a mask. */
const keepBits = (mask: number): Code => instruction(0x54, mask)
/** Emits BPF code that runs `then` if the accumulator equals `value`, and otherwise skips it. */
const ifEqual = (value: number, then: Code): Code => [...instruction(0x15, value, then.length), ...then]
/** Emits BPF code that runs `then` if the accumulator is at least `value`, and otherwise skips it. */
const ifAtLeast = (value: number, then: Code): Code => [...instruction(0x35, value, then.length), ...then]
const allow = instruction(0x06, 0x7fff0000)
/** Fails the call with EACCES, "Permission denied". */
const refuse = instruction(0x06, 0x5000d)

/** Emits BPF code that runs the case for the accumulator's value, and refuses the call if there is none. */
const choose = (loading: Code, ...cases: ReadonlyArray<readonly [value: number, then: Code]>): Code =>
  [loading, ...cases.map(([value, then]) => ifEqual(value, then)), refuse].flat()

const loadType = [...loadArgument(1), ...keepBits(socketType.mask)]

const allowProtocol = (named: number): Code => choose(loadArgument(2), [protocol.usual, allow], [named, allow])

const judgeSocket = ({ hasTcp, hasUnix }: Sockets): Code => {
  const judgeInternet = choose(
    loadType,
    [socketType.stream, hasTcp ? allowProtocol(protocol.tcp) : refuse],
    [socketType.datagrams, allowProtocol(protocol.udp)]
  )
  return choose(
    loadArgument(0),
    [family.unix, hasUnix ? allow : refuse],
    [family.ipv4, judgeInternet],
    [family.ipv6, judgeInternet],
    [family.netlink, allow]
  )
}

const judgePair = ({ hasUnix }: Sockets): Code =>
  choose(loadArgument(0), [
    family.unix,
    hasUnix ? allow : choose(loadType, [socketType.stream, allow], [socketType.packets, allow])
  ])

const refuseFastOpen = (flagsIndex: number): Code =>
  choose([...loadArgument(flagsIndex), ...keepBits(fastOpenFlag)], [0, allow])

const judgeCall = (calls: Calls, sockets: Sockets): Code =>
  [
    load(field.call),
    ifAtLeast(firstX32Call, refuse),
    // A ring makes sockets, and sends, without a system call.
    ifEqual(ioUringSetup, refuse),
    ifEqual(calls.socket, judgeSocket(sockets)),
    ifEqual(calls.pair, judgePair(sockets)),
    ifEqual(calls.sendTo, refuseFastOpen(3)),
    ifEqual(calls.sendOne, refuseFastOpen(2)),
    ifEqual(calls.sendMany, refuseFastOpen(3)),
    allow
  ].flat()

/** Compiles the filter. It refuses all calls of a 32-bit program, because those have other numbers. */
export const compileFilter = (sockets: Sockets): BigUint64Array => {
  const own = processors[process.arch]
  return BigUint64Array.from(own ? choose(load(field.processor), [own.id, judgeCall(own.calls, sockets)]) : refuse)
}
