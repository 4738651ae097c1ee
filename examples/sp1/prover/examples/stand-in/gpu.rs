//! Behaves as `server.rs` of the crate sp1-gpu-server does, without a card.

use crate::{at, note, prove, wait_while};
use anyhow::{Result, ensure};
use serde_json::json;
use sp1_cuda::api::{Request, Response};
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
    let mut programs = HashMap::new();
    loop {
        let mut length = [0; 4];
        stream.read_exact(&mut length)?;
        let mut body = vec![0; u32::from_le_bytes(length) as usize];
        stream.read_exact(&mut body)?;
        let response = match bincode::deserialize(&body)? {
            Request::Setup { elf, .. } => {
                note(json!({ "event": "setup", "device": device }));
                let id = statement::sha256(&elf);
                programs.insert(id, elf);
                // The server runs in the proving-key folder. Computing the key would take a minute.
                Response::Setup { id, vk: bincode::deserialize(&std::fs::read("program.vk")?)? }
            }
            Request::ProveWithMode { mode, key, stdin, .. } => {
                note(json!({ "event": "begin", "device": device, "mode": mode.as_str_name() }));
                wait_while("hold");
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
