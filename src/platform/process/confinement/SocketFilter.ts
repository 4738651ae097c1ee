/**
 * A seccomp filter that keeps a program from making a Unix socket. Through the socket of tmux or Docker, a confined
 * program could run commands outside its confinement, and Landlock closes such a socket only from Linux 7.1 on.
 *
 * A connected pair stays allowed, because runtimes use it as a pipe. A pair for datagrams could send to any socket.
 */

/** Linux's numbers for each processor. With any other one, the filter refuses every call. */
const processors: Partial<Record<string, { readonly id: number; readonly socket: number; readonly pair: number }>> = {
  x64: { id: 0xc000003e, socket: 41, pair: 53 },
  arm64: { id: 0xc00000b7, socket: 198, pair: 199 }
}
const { id = 0, pair = 0, socket = 0 } = processors[process.arch] ?? {}

const ioUringSetup = 425
const firstX32Call = 0x40000000
const unixFamily = 1
const socketType = { mask: 0xf, stream: 1, packets: 5 }

/** The offsets in `struct seccomp_data`. */
const field = { call: 0, processor: 4, family: 16, type: 24 }

type Code = ReadonlyArray<bigint>

/** One `struct sock_filter` of classic BPF. A comparison that fails skips some instructions. */
const instruction = (operation: number, value: number, skipped = 0): Code => [
  BigInt(operation) | BigInt(skipped) << 24n | BigInt(value) << 32n
]
/** Emits the BPF instruction that loads the 32-bit word at an offset of `seccomp_data` into the accumulator. */
const load = (offset: number): Code => instruction(0x20, offset)
/** Emits the BPF instruction that ANDs the accumulator with a mask. */
const keepBits = (mask: number): Code => instruction(0x54, mask)
/** Emits BPF code that runs `then` if the accumulator equals `value`, and otherwise skips it. */
const ifEqual = (value: number, ...then: ReadonlyArray<Code>): Code =>
  [instruction(0x15, value, then.flat().length), ...then].flat()
/** Emits BPF code that runs `then` if the accumulator is at least `value`, and otherwise skips it. */
const ifAtLeast = (value: number, then: Code): Code => [...instruction(0x35, value, then.length), ...then]
const allow = instruction(0x06, 0x7fff0000)
/** Fails the call with EACCES, "Permission denied". */
const refuse = instruction(0x06, 0x5000d)

const judgeSocket = [load(field.family), ifEqual(unixFamily, refuse), allow].flat()

const judgePair = [
  load(field.type),
  keepBits(socketType.mask),
  ifEqual(socketType.stream, allow),
  ifEqual(socketType.packets, allow),
  refuse
].flat()

const judgeCall = [
  load(field.call),
  ifAtLeast(firstX32Call, refuse),
  // A ring makes sockets without a system call.
  ifEqual(ioUringSetup, refuse),
  ifEqual(socket, judgeSocket),
  ifEqual(pair, judgePair),
  allow
].flat()

/** The compiled filter. It refuses all calls of a 32-bit program, because those have other numbers. */
export const socketFilter = BigUint64Array.from([load(field.processor), ifEqual(id, judgeCall), refuse].flat())
