//! SP1 computes one block of each hash. The padding is left to the program.

use ethereum_types::U256;
use sp1_zkvm::syscalls::{syscall_keccak_permute, syscall_sha256_compress, syscall_sha256_extend};

/// SP1 loads a word in one cycle if it is aligned, and otherwise in 22.
#[repr(C, align(8))]
struct Aligned([u8; 136]);

pub fn keccak256(message: &[u8]) -> [u8; 32] {
    let mut state = [0u64; 25];
    let (blocks, rest) = message.as_chunks::<136>();
    for block in blocks {
        match block.as_ptr().cast::<Aligned>() {
            // SAFETY: both types are 136 plain bytes, and the pointer is aligned.
            pointer if pointer.is_aligned() => absorb(&mut state, unsafe { &*pointer }),
            _ => absorb(&mut state, &Aligned(*block)),
        }
    }
    let mut last = Aligned([0; 136]);
    last.0[..rest.len()].copy_from_slice(rest);
    last.0[rest.len()] = 1;
    last.0[135] |= 0x80;
    absorb(&mut state, &last);
    U256([state[0], state[1], state[2], state[3]]).to_little_endian()
}

/// If this were inlined, the compiler could skip the aligned copy, and load single bytes.
#[inline(never)]
fn absorb(state: &mut [u64; 25], block: &Aligned) {
    for (lane, bytes) in state.iter_mut().zip(block.0.as_chunks().0) {
        *lane ^= u64::from_le_bytes(*bytes);
    }
    syscall_keccak_permute(state);
}

const SHA256_START: [u64; 8] = [
    0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a, 0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19,
];

pub fn sha256(message: &[u8]) -> [u8; 32] {
    // SP1 keeps each word of 32 bits in one of 64.
    let mut state = SHA256_START;
    let mut schedule = [0u64; 64];
    let (blocks, rest) = message.as_chunks::<64>();
    let mut last = [rest, &[0x80]].concat();
    last.resize((last.len() + 8).next_multiple_of(64) - 8, 0);
    last.extend((8 * message.len() as u64).to_be_bytes());
    for block in blocks.iter().chain(last.as_chunks().0) {
        for (word, bytes) in schedule.iter_mut().zip(block.as_chunks().0) {
            *word = u32::from_be_bytes(*bytes).into();
        }
        syscall_sha256_extend(&mut schedule);
        syscall_sha256_compress(&mut schedule, &mut state);
    }
    core::array::from_fn(|index| (state[index / 4] as u32).to_be_bytes()[index % 4])
}
