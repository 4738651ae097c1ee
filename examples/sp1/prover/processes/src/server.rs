//! The process of a server for a GPU, and the path of its socket.

use crate::{Family, Runs, abandon, cpu_ticks};
use anyhow::{Context, Result, bail, ensure};
use std::io::ErrorKind;
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::time::{Duration, Instant};

/// The server reports no progress. But it feeds its card all the time, so it hangs if it uses less
/// than `LEAST_WORK` in this time.
const LONGEST_STALL: Duration = Duration::from_secs(60);

/// In hundredths of a CPU second. A hung server is not quite idle: one of its threads reads the
/// executor's memory use ten times a second.
const LEAST_WORK: u64 = 100;

/// Fails unless it is certain that no program listens at a socket. SP1's server deletes that path
/// at its start, and a confined program is denied a connection to another program's server.
pub fn expect_free(socket: &Path) -> Result<()> {
    let (path, remedy) = (socket.display(), "Stop it, or name other cards in SP1_GPU");
    match UnixStream::connect(socket).map_err(|error| error.kind()) {
        Err(ErrorKind::NotFound | ErrorKind::ConnectionRefused) => Ok(()),
        Ok(_) => bail!("another program's sp1-gpu-server listens at {path}. {remedy}"),
        Err(reason) => bail!(
            "another program's sp1-gpu-server may listen at {path} ({reason}). {remedy}. \
             If none runs, delete that file"
        ),
    }
}

/// Dropping it kills the server, and all that the server has started.
pub struct ServerProcess {
    child: Child,
    family: Family,
    /// Its CPU time when it last showed work, and that moment.
    activity: (u64, Instant),
    /// Its present run's files in memory. A server that crashes leaves them behind.
    runs: Runs,
    socket: PathBuf,
}

impl ServerProcess {
    /// The server ends with the thread that calls this.
    pub fn spawn(mut command: Command, socket: PathBuf) -> Result<Self> {
        expect_free(&socket)?;
        let family = Family::of(&mut command);
        // SAFETY: `prctl` may be called between fork and exec.
        unsafe {
            command.pre_exec(|| {
                libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL);
                Ok(())
            })
        };
        let child = command.spawn().context("its server cannot be started")?;
        Ok(Self { child, family, activity: (0, Instant::now()), runs: Runs::default(), socket })
    }

    pub fn begin_request(&mut self, now: Instant) {
        self.activity = (cpu_ticks(self.child.id() as i32), now);
        self.runs = Runs::default();
    }

    pub fn expect_alive(&mut self) -> Result<()> {
        match self.child.try_wait()? {
            Some(status) => bail!("its server has ended ({status}). The log has its last words"),
            None => Ok(()),
        }
    }

    pub fn expect_working(&mut self, now: Instant) -> Result<()> {
        self.expect_alive()?;
        self.runs.note(self.child.id() as i32);
        let ticks = cpu_ticks(self.child.id() as i32);
        if ticks.abs_diff(self.activity.0) >= LEAST_WORK {
            self.activity = (ticks, now);
        }
        ensure!(now < self.activity.1 + LONGEST_STALL, "its server has hung for a minute");
        Ok(())
    }
}

impl Drop for ServerProcess {
    fn drop(&mut self) {
        if let Ok(None) = self.child.try_wait() {
            abandon(self.child.id() as i32);
            self.child.wait().ok();
        }
        self.family.kill();
        self.runs.delete();
        // Another user's server could not replace the socket.
        if expect_free(&self.socket).is_ok() {
            std::fs::remove_file(&self.socket).ok();
        }
    }
}
