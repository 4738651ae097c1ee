//! The cryptography of both EVM programs, by SP1's precompiles.
//!
//! SP1's usual way is to patch crates from git. ethrex and revm ask for their cryptography through
//! traits, so the programs call the precompiles themselves, and every dependency comes from crates.io.

pub mod bn254;
mod hashes;
mod modular;
mod points;
mod secp256k1;
mod secp256r1;

pub use hashes::{keccak256, sha256};
pub use modular::mulmod;
pub use secp256k1::recover;
pub use secp256r1::verify_p256;
