//! What SP1's server asks of its host, according to the crates sp1-gpu-prover and sp1-core-executor-runner.

use crate::{at, note};
use anyhow::Result;
use serde_json::json;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::time::{Duration, Instant};

/// The MiB of pinned buffers that a server keeps from its first `Setup` on.
pub const BUFFERS: u64 = 10_039;

/// The MiB of the circuit and key that it keeps after its first Groth16 proof. It is an estimate.
pub const GROTH16_KEYS: u64 = 17_500;

/// Books memory for the rest of this server's life, without allocating it. If all servers have more
/// than the MiB in the file `memory`, this one is killed, as by the kernel.
pub fn keep(mebibytes: u64) -> Result<()> {
    let Ok(host) = std::fs::read_to_string(at("memory")) else { return Ok(()) };
    std::fs::create_dir_all(at("kept"))?;
    let own = File::create(at(&format!("kept/{mebibytes}.{}", std::process::id())))?;
    own.lock()?;
    std::mem::forget(own);
    let held = |path: PathBuf| {
        File::open(&path).ok()?.try_lock_shared().err()?;
        path.file_stem()?.to_str()?.parse::<u64>().ok()
    };
    let kept: u64 = std::fs::read_dir(at("kept"))?.flatten().filter_map(|it| held(it.path())).sum();
    note(json!({ "event": "keep", "mebibytes": kept }));
    if kept > host.parse()? {
        // SAFETY: `raise` takes no pointers.
        unsafe { libc::raise(libc::SIGKILL) };
    }
    Ok(())
}

/// The child that executes the program of one proof. Only its server's `drop` ends it.
pub struct Executor {
    child: Child,
    trace: PathBuf,
    _mapped: memmap2::Mmap,
}

impl Executor {
    pub fn start() -> Result<Self> {
        let trace = PathBuf::from(format!("/dev/shm/sp1_{:024}_t", std::process::id()));
        std::fs::write(&trace, [0; 4096])?;
        let _mapped = map(&trace)?;
        let child = Command::new(std::env::current_exe()?).arg("executor").arg(&trace).spawn()?;
        note(json!({ "event": "executor", "pid": child.id(), "trace": trace }));
        Ok(Self { child, trace, _mapped })
    }

    /// The child waits for a free slot in its ring of traces, without a timeout.
    pub fn run(trace: &Path) -> Result<()> {
        let _mapped = map(trace)?;
        loop {
            std::thread::park();
        }
    }
}

impl Drop for Executor {
    fn drop(&mut self) {
        self.child.kill().and_then(|()| self.child.wait()).ok();
        std::fs::remove_file(&self.trace).ok();
    }
}

fn map(path: &Path) -> Result<memmap2::Mmap> {
    // SAFETY: nothing reads these bytes.
    Ok(unsafe { memmap2::Mmap::map(&File::open(path)?)? })
}

/// Feeds the card, for as long as the file `hold` exists.
pub fn work() {
    while at("hold").exists() {
        use_cpu(Duration::from_millis(10));
    }
}

/// The card has stopped, but a thread still reads the executor's memory use.
pub fn hang() -> ! {
    loop {
        use_cpu(Duration::from_micros(300));
    }
}

/// Computes for this time, and sleeps for a tenth of a second.
fn use_cpu(time: Duration) {
    let began = Instant::now();
    while began.elapsed() < time {}
    std::thread::sleep(Duration::from_millis(100));
}
