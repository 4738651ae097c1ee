//! SP1 computes one block of each hash. The padding is left to the program.

use ethereum_types::U256;
use sp1_zkvm::syscalls::{syscall_keccak_permute, syscall_sha256_compress, syscall_sha256_extend};

pub fn keccak256(message: &[u8]) -> [u8; 32] {
    let mut state = [0u64; 25];
    let mut absorb = |block: &[u8; 136]| {
        for (lane, bytes) in state.iter_mut().zip(block.as_chunks().0) {
            *lane ^= u64::from_le_bytes(*bytes);
        }
        syscall_keccak_permute(&mut state);
    };
    let (blocks, rest) = message.as_chunks();
    blocks.iter().for_each(&mut absorb);
    let mut last = [0; 136];
    last[..rest.len()].copy_from_slice(rest);
    last[rest.len()] = 1;
    last[135] |= 0x80;
    absorb(&last);
    U256([state[0], state[1], state[2], state[3]]).to_little_endian()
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
