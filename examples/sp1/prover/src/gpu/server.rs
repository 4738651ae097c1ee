//! One process of `sp1-gpu-server`, and the one connection to it. The server keeps its provers and
//! keys for as long as that connection lasts.

use crate::key_folder::KeyFolder;
use crate::provers::variable;
use crate::sp1::{self, Run};
use crate::task::TICK;
use crate::{circuit, write};
use anyhow::{Context, Result, bail, ensure};
use processes::server::ServerProcess;
use sp1_core_executor::SP1Context;
use sp1_cuda::api::{Request, Response};
use sp1_primitives::SP1_CRATE_VERSION;
use sp1_prover_types::SerializableRiscvMachine;
use sp1_prover_types::network_base_types::ProofMode;
use sp1_verifier::ProofFromNetwork;
use statement::{Hash, sha256};
use std::collections::HashMap;
use std::io::{ErrorKind, Read, Write};
use std::os::unix::fs::MetadataExt;
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

/// The time for CUDA's start, after which the server opens its socket.
const SOCKET_WITHIN: Duration = Duration::from_secs(120);

/// The time in which the server builds its provers and keys.
const SETUP_WITHIN: Duration = Duration::from_secs(600);

/// A compressed proof has 1.3 MB.
const LARGEST_RESPONSE: usize = 64 << 20;

/// Fails if the caller wants to wait no longer.
pub type Watch<'a> = &'a mut dyn FnMut() -> Result<()>;

/// What all servers are started with.
pub struct Launch {
    program: PathBuf,
    elves: Vec<Vec<u8>>,
    /// The server's folder of circuits. It always counts as complete, so the server downloads none.
    circuits: tempfile::TempDir,
}

impl Launch {
    pub fn new(keys: &KeyFolder) -> Result<Self> {
        let beside = std::env::current_exe()?.with_file_name("sp1-gpu-server");
        let program = variable("SP1_GPU_SERVER").map_or(beside, PathBuf::from);
        let remedy = "Run `build.sh cuda`, or set SP1_GPU_SERVER to the path of your own build";
        let asked = Command::new(&program).arg("--version").stdin(Stdio::null()).output();
        let said = asked.with_context(|| format!("cannot run {}. {remedy}", program.display()))?;
        let [version, complaint] =
            [&said.stdout, &said.stderr].map(|it| String::from_utf8_lossy(it));
        ensure!(said.status.success(), "{} does not run: {}", program.display(), complaint.trim());
        ensure!(
            version.trim() == SP1_CRATE_VERSION,
            "{} has the version \"{}\", and not {SP1_CRATE_VERSION}. {remedy}",
            program.display(),
            version.trim()
        );
        let range = keys.range.iter().map(|range| range.elf.clone());
        let elves = range.chain([keys.elf.clone()]).collect();
        let launch = Self { program, elves, circuits: tempfile::tempdir()? };
        launch.make_circuit_folder()?;
        Ok(launch)
    }

    /// A cleaner of temporary files may have deleted the folder.
    fn make_circuit_folder(&self) -> Result<()> {
        std::fs::create_dir_all(self.circuit())?;
        write(&self.circuit().join(".complete"), "")
    }

    fn circuit(&self) -> PathBuf {
        self.circuits.path().join(sp1_prover::SP1_CIRCUIT_VERSION)
    }

    /// Gives the servers the operator's circuit, which may have been installed after their start.
    pub fn link_circuit(&self) -> Result<()> {
        self.make_circuit_folder()?;
        for file in std::fs::read_dir(std::path::absolute(circuit::find(&circuit::official())?)?)? {
            let file = file?;
            match std::os::unix::fs::symlink(file.path(), self.circuit().join(file.file_name())) {
                Err(error) if error.kind() == ErrorKind::AlreadyExists => {}
                linked => linked?,
            }
        }
        Ok(())
    }

    /// The server gets the operator's variables, and none of the settings for a small CPU host.
    fn command(&self, device: u32) -> Command {
        let mut command = Command::new(&self.program);
        command
            .env("CUDA_VISIBLE_DEVICES", device.to_string())
            .env("SP1_GROTH16_CIRCUIT_PATH", self.circuits.path())
            .env_remove("SP1_CIRCUIT_MODE")
            .stdin(Stdio::null())
            .stdout(std::io::stderr());
        // The first makes a card's number that of `nvidia-smi`. The second bounds Groth16's garbage.
        for (name, value) in [("CUDA_DEVICE_ORDER", "PCI_BUS_ID"), ("GOMEMLIMIT", "15GiB")] {
            command.env(name, variable(name).unwrap_or(value.into()));
        }
        command
    }
}

pub struct Server {
    process: ServerProcess,
    stream: UnixStream,
    /// The server's name for each program's key, by the program's hash.
    keys: HashMap<Hash, [u8; 32]>,
}

impl Server {
    /// Returns when the server has the keys of all programs.
    pub fn start(launch: &Launch, device: u32, watch: Watch) -> Result<Self> {
        let (socket, began) = (sp1_cuda::client::socket_path(device), Instant::now());
        let mut process = ServerProcess::spawn(launch.command(device), socket.clone())?;
        let stream = loop {
            // Any user can make a socket of this name.
            // SAFETY: `geteuid` has no arguments, and cannot fail.
            let is_own = socket.metadata().is_ok_and(|it| it.uid() == unsafe { libc::geteuid() });
            if let Some(Ok(stream)) = is_own.then(|| UnixStream::connect(&socket)) {
                break stream;
            }
            watch().and_then(|()| process.expect_alive())?;
            ensure!(
                began.elapsed() < SOCKET_WITHIN,
                "its server has opened no socket in 2 minutes"
            );
            std::thread::sleep(TICK);
        };
        stream.set_read_timeout(Some(10 * TICK))?;
        stream.set_write_timeout(Some(10 * TICK))?;
        let mut server = Self { process, stream, keys: HashMap::new() };
        for elf in &launch.elves {
            let setup = Request::Setup { elf: elf.clone(), machine: SerializableRiscvMachine };
            let response = server.ask(setup, &mut || {
                ensure!(began.elapsed() < SETUP_WITHIN, "its server is not ready after 10 minutes");
                watch()
            })?;
            let Response::Setup { id, .. } = response else { bail!("its server has made no key") };
            server.keys.insert(sha256(elf), id);
        }
        Ok(server)
    }

    pub fn expect_alive(&mut self) -> Result<()> {
        self.process.expect_alive()
    }

    pub fn prove(
        &mut self,
        program: &Hash,
        run: &Run,
        for_l1: bool,
        watch: Watch,
    ) -> Result<ProofFromNetwork> {
        let request = Request::ProveWithMode {
            mode: if for_l1 { ProofMode::Groth16 } else { ProofMode::Compressed },
            key: self.keys[program],
            stdin: sp1::stdin(run.clone())?,
            proof_nonce: SP1Context::default().proof_nonce,
        };
        match self.ask(request, watch)? {
            Response::Proof { proof } => Ok(proof),
            _ => bail!("its server has answered without a proof"),
        }
    }

    /// Each message is its length in four bytes, and then its bincode.
    fn ask(&mut self, request: Request, watch: Watch) -> Result<Response> {
        let body = bincode::serialize(&request)?;
        drop(request);
        let length = u32::try_from(body.len()).context("the input has more than 4 GiB")?;
        self.process.begin_request(Instant::now());
        for bytes in [length.to_le_bytes().to_vec(), body] {
            self.transfer(bytes.len(), watch, |stream, at| stream.write(&bytes[at..]))?;
        }

        let mut length = [0; 4];
        self.transfer(4, watch, |stream, at| stream.read(&mut length[at..]))?;
        let length = u32::from_le_bytes(length) as usize;
        ensure!(length <= LARGEST_RESPONSE, "its server has answered with {length} bytes");
        let mut body = vec![0; length];
        self.transfer(length, watch, |stream, at| stream.read(&mut body[at..]))?;
        match bincode::deserialize(&body).context("its server's answer cannot be read")? {
            Response::ProverError(reason) | Response::InternalError(reason) => {
                bail!("its server has failed: {reason}")
            }
            response => Ok(response),
        }
    }

    /// Reads or writes so many bytes, and watches the server whenever it has to wait.
    fn transfer(
        &mut self,
        length: usize,
        watch: Watch,
        mut step: impl FnMut(&mut UnixStream, usize) -> std::io::Result<usize>,
    ) -> Result<()> {
        let mut done = 0;
        while done < length {
            match step(&mut self.stream, done).map_err(|error| error.kind()) {
                Ok(count @ 1..) => done += count,
                Err(ErrorKind::WouldBlock | ErrorKind::Interrupted) => {
                    watch().and_then(|()| self.process.expect_working(Instant::now()))?;
                }
                _ => {
                    // The socket closes just before the process ends, and its status says more.
                    std::thread::sleep(10 * TICK);
                    self.expect_alive()?;
                    bail!("its server has closed the connection");
                }
            }
        }
        Ok(())
    }
}
