//! A program whose leaf executes a batch of the source `evm`.
#![no_main]

guest::program!(evm::range);
