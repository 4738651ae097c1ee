//! Behaves as `server.rs` of the crate sp1-gpu-server does, without a card.

use crate::card::{self, Executor};
use crate::{at, note, prove};
use anyhow::{Result, ensure};
use serde_json::json;
use sp1_cuda::api::{Request, Response};
use sp1_prover_types::network_base_types::ProofMode;
use std::collections::HashMap;
use std::io::{Read, Write};
use std::os::unix::net::{UnixListener, UnixStream};
use std::time::Duration;

pub fn serve() -> Result<()> {
    let device: u32 = std::env::var("CUDA_VISIBLE_DEVICES")?.parse()?;
    let variables: HashMap<_, _> = std::env::vars().collect();
    note(
        json!({ "event": "start", "device": device, "pid": std::process::id(), "variables": variables }),
    );
    // The real one also logs to standard output.
    println!("starting CUDA");
    ensure!(!at(&format!("broken-{device}")).exists(), "no CUDA-capable device is detected");
    std::thread::sleep(Duration::from_secs(3));
    let socket = sp1_cuda::client::socket_path(device);
    std::fs::remove_file(&socket).ok();
    for stream in UnixListener::bind(socket)?.incoming() {
        let thread = std::thread::Builder::new().stack_size(crate::STACK);
        thread.spawn(move || converse(device, stream?))?;
    }
    Ok(())
}

/// Keys belong to a connection.
fn converse(device: u32, mut stream: UnixStream) -> Result<()> {
    let (mut programs, mut has_groth16_keys) = (HashMap::new(), false);
    loop {
        let mut length = [0; 4];
        stream.read_exact(&mut length)?;
        let mut body = vec![0; u32::from_le_bytes(length) as usize];
        stream.read_exact(&mut body)?;
        let response = match bincode::deserialize(&body)? {
            Request::Setup { elf, .. } => {
                if programs.is_empty() {
                    card::keep(card::BUFFERS)?;
                }
                note(json!({ "event": "setup", "device": device }));
                let id = statement::sha256(&elf);
                programs.insert(id, elf);
                // The server runs in the proving-key folder. Computing the key would take a minute.
                Response::Setup { id, vk: bincode::deserialize(&std::fs::read("program.vk")?)? }
            }
            Request::ProveWithMode { key, .. } if !programs.contains_key(&key) => {
                Response::InternalError("no proving key has this name".into())
            }
            Request::ProveWithMode { mode, key, stdin, .. } => {
                let _executor = Executor::start()?;
                note(json!({ "event": "begin", "device": device, "mode": mode.as_str_name() }));
                card::work();
                if std::fs::remove_file(at(&format!("hang-{device}"))).is_ok() {
                    card::hang();
                }
                if mode == ProofMode::Groth16 && !std::mem::replace(&mut has_groth16_keys, true) {
                    expect_circuit()?;
                    card::keep(card::GROTH16_KEYS)?;
                }
                let made = prove(&programs[&key], stdin);
                note(json!({ "event": "end", "device": device }));
                let failed = |error: anyhow::Error| Response::ProverError(error.to_string());
                made.map_or_else(failed, |(proof, _)| Response::Proof { proof })
            }
            Request::Destroy { .. } => Response::Ok,
        };
        let body = bincode::serialize(&response)?;
        stream.write_all(&[&(body.len() as u32).to_le_bytes()[..], &body].concat())?;
    }
}

/// Without this file, the real one would download the circuit.
fn expect_circuit() -> Result<()> {
    let (folder, version) =
        (std::env::var("SP1_GROTH16_CIRCUIT_PATH")?, sp1_prover::SP1_CIRCUIT_VERSION);
    ensure!(std::fs::exists(format!("{folder}/{version}/.complete"))?, "the circuit is missing");
    Ok(())
}
