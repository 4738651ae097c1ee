//! A program whose leaf verifies a proof of OP Succinct's range program.
#![no_main]

guest::program!(statement::op_stack::range);
