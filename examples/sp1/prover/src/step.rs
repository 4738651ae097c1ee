//! Runs each step of a proof in a process of its own.
//!
//! SP1's prover cannot be cancelled, keeps its gigabytes until its process ends, and prints to
//! standard output, where the node allows only messages. A child process solves all three. Its
//! price is SP1's start, about a minute of CPU for each step.

use crate::sp1::{PHASE_MARK, Run};
use crate::task::{Stop, Task};
use crate::{read, write};
use anyhow::{Context, Result, bail};
use processes::{Family, abandon};
use serde::{Deserialize, Serialize};
use std::io::{BufRead, BufReader, BufWriter};
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

#[derive(Serialize, Deserialize)]
pub enum Step {
    /// Executes without a trace, which is many times as fast as `Measure`.
    Execute(Run),
    Compress(Run),
    /// Turns a compressed proof into one over BN254.
    Wrap(Vec<u8>),
    /// `keys` is the hash of the circuit's keys. It keeps other keys from finding a cached proof.
    Groth16 {
        wrapped: Vec<u8>,
        circuit: PathBuf,
        keys: statement::Hash,
    },
    /// Executes with SP1's own settings, because others change the gas that it reports.
    Measure(Run),
}

/// SP1's own defaults suit 64 GiB or more. An operator's variable of the same name wins.
const ENVIRONMENT: [(&str, &str); 11] = [
    ("SP1_WORKER_NUM_SPLICING_WORKERS", "1"),
    ("SP1_WORKER_NUM_CORE_WORKERS", "1"),
    ("SP1_WORKER_NUM_DEFERRED_WORKERS", "1"),
    ("SP1_WORKER_NUM_PREPARE_REDUCE_WORKERS", "1"),
    ("SP1_WORKER_NUM_RECURSION_EXECUTOR_WORKERS", "1"),
    ("SP1_WORKER_NUM_RECURSION_PROVER_WORKERS", "1"),
    ("SP1_WORKER_RECURSION_PROVER_BUFFER_SIZE", "1"),
    ("MINIMAL_TRACE_CHUNK_THRESHOLD", "1048576"),
    ("GAS_TRACE_CHUNK_THRESHOLD", "4194304"),
    ("GOMEMLIMIT", "15GiB"),
    // The prover allocates and frees gigabytes all the time. Huge pages save most of the faults.
    ("GLIBC_TUNABLES", "glibc.malloc.hugetlb=1"),
];

/// What a step took.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Cost {
    step: &'static str,
    seconds: u64,
    cpu_seconds: i64,
    peak_mebibytes: i64,
}

impl Step {
    fn name(&self) -> &'static str {
        match self {
            Self::Execute(_) | Self::Measure(_) => "executing",
            Self::Compress(run) if run.inner.is_empty() => "proving",
            Self::Compress(run) if run.inner.len() == 1 => "proving with an inner proof",
            Self::Compress(_) => "merging",
            Self::Wrap(_) => "wrapping",
            Self::Groth16 { .. } => "proving with Groth16",
        }
    }

    /// With `SP1_CACHE`, a step that has finished once is not done again, also after a
    /// restart. Its result and its cost stay in that folder.
    pub fn run(&self, task: &Task) -> Result<Vec<u8>> {
        task.enter(self.name());
        let is_proof = !matches!(self, Self::Execute(_) | Self::Measure(_));
        let cache = std::env::var_os("SP1_CACHE").filter(|_| is_proof).map(PathBuf::from);
        let name = || bincode::serialize(self).map(|it| hex::encode(statement::sha256(&it)));
        let cached = cache.as_ref().map(|it| name().map(|name| it.join(name))).transpose()?;
        if let Some(file) = cached.as_ref().filter(|file| file.exists()) {
            return read(file);
        }
        let folder = cache.unwrap_or_else(std::env::temp_dir);
        let output = std::fs::create_dir_all(&folder)
            .and_then(|()| tempfile::NamedTempFile::new_in(&folder))
            .with_context(|| format!("cannot write into {}", folder.display()))?;
        let cost = serde_json::to_string(&self.in_child(output.path(), task)?)?;
        let result = read(output.path())?;
        if is_proof {
            eprintln!("{cost}");
        }
        if let Some(file) = cached {
            write(&file.with_extension("json"), cost)?;
            output.persist(file)?;
        }
        Ok(result)
    }

    fn in_child(&self, output: &Path, task: &Task) -> Result<Cost> {
        let started = Instant::now();
        let settings = if matches!(self, Self::Measure(_)) { &[][..] } else { &ENVIRONMENT };
        // This path still leads to the running binary after an update has replaced its file.
        let mut command = Command::new("/proc/self/exe");
        let family = Family::of(&mut command);
        let mut child = command
            .arg("step")
            .arg(output)
            .envs(settings.iter().copied().filter(|(name, _)| std::env::var_os(name).is_none()))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        let (stdin, stdout) = (child.stdin.take().unwrap(), child.stdout.take().unwrap());
        let (status, usage) = std::thread::scope(|threads| {
            // A child that ends early breaks the pipe, and its exit status says why.
            threads.spawn(move || bincode::serialize_into(BufWriter::new(stdin), self).ok());
            threads.spawn(|| {
                for line in BufReader::new(stdout).lines().map_while(Result::ok) {
                    if line == PHASE_MARK { task.finish_phase() } else { eprintln!("{line}") }
                }
            });
            let ended = wait(&mut child, task);
            family.kill();
            ended
        })?;
        if status.signal() == Some(libc::SIGKILL) {
            bail!("SP1 was killed while {}, most likely for lack of memory", self.name());
        } else if !status.success() {
            bail!("SP1 failed while {} ({status}). The log has its reason", self.name());
        }
        Ok(Cost {
            step: self.name(),
            seconds: started.elapsed().as_secs(),
            cpu_seconds: usage.ru_utime.tv_sec + usage.ru_stime.tv_sec,
            peak_mebibytes: usage.ru_maxrss >> 10,
        })
    }
}

fn wait(child: &mut Child, task: &Task) -> Result<(ExitStatus, libc::rusage)> {
    while !task.is_cancelled() {
        // SAFETY: `rusage` is plain numbers, and both pointers outlive the call.
        let (mut status, mut usage) = (0, unsafe { std::mem::zeroed() });
        match unsafe { libc::wait4(child.id() as i32, &mut status, libc::WNOHANG, &mut usage) } {
            0 => std::thread::sleep(Duration::from_millis(20)),
            -1 => return Err(std::io::Error::last_os_error().into()),
            _ => return Ok((ExitStatus::from_raw(status), usage)),
        }
    }
    abandon(child.id() as i32);
    child.wait()?;
    Err(Stop::Cancelled.into())
}
