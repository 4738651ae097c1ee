//! SP1 runs a program in a further process. These functions treat a process and its children as one.

pub mod server;

use std::collections::HashSet;
use std::path::PathBuf;
use std::process::Command;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

fn text(path: PathBuf) -> String {
    std::fs::read_to_string(path).unwrap_or_default()
}

fn children(pid: i32) -> Vec<i32> {
    let threads = std::fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
    let lists: String = threads.map(|thread| text(thread.path().join("children"))).collect();
    lists.split_whitespace().filter_map(|id| id.parse().ok()).collect()
}

/// The CPU time that they have used.
fn cpu_ticks(pid: i32) -> u64 {
    let status = text(format!("/proc/{pid}/stat").into());
    let fields = status.rsplit(')').next().unwrap_or_default().split_whitespace();
    let own: u64 = fields.skip(11).take(4).filter_map(|ticks| ticks.parse::<u64>().ok()).sum();
    own + children(pid).into_iter().map(cpu_ticks).sum::<u64>()
}

/// SP1's runs, which keep files in memory that would outlive their processes.
#[derive(Default)]
struct Runs(HashSet<String>);

impl Runs {
    /// The names of one run's files and semaphores all contain the same 28 characters.
    fn note(&mut self, pid: i32) {
        let maps = text(format!("/proc/{pid}/maps").into());
        let places = maps.match_indices("/dev/shm/sp1_");
        self.0.extend(places.filter_map(|(at, _)| Some(maps.get(at + 9..at + 37)?.to_owned())));
    }

    fn delete(&self) {
        for file in std::fs::read_dir("/dev/shm").into_iter().flatten().flatten() {
            if self.0.iter().any(|run| file.file_name().to_string_lossy().contains(run)) {
                std::fs::remove_file(file.path()).ok();
            }
        }
    }
}

/// Kills them, and deletes the files of their runs.
pub fn abandon(pid: i32) {
    // SAFETY: `kill` takes no pointers.
    unsafe { libc::kill(pid, libc::SIGSTOP) };
    let mut runs = Runs::default();
    runs.note(pid);
    children(pid).into_iter().for_each(abandon);
    unsafe { libc::kill(pid, libc::SIGKILL) };
    runs.delete();
}

/// A process and all that it starts, known by a variable that they inherit.
///
/// If the process crashes, SP1's executor waits for it for ever, and keeps its memory. A process
/// group would find it too, but would hide it from the node, which kills this command's own group.
pub struct Family(String);

impl Family {
    const VARIABLE: &str = "LIGNUM_SP1_FAMILY";

    pub fn of(command: &mut Command) -> Self {
        static COUNT: AtomicU64 = AtomicU64::new(0);
        let name = format!("{}-{}", std::process::id(), COUNT.fetch_add(1, Relaxed));
        command.env(Self::VARIABLE, &name);
        Self(format!("{}={name}", Self::VARIABLE))
    }

    /// Kills the members that still live, and deletes the files of their runs.
    pub fn kill(&self) {
        let entries = std::fs::read_dir("/proc").into_iter().flatten().flatten();
        let all = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
        all.filter(|pid| self.includes(*pid)).for_each(abandon);
    }

    fn includes(&self, pid: i32) -> bool {
        let variables = std::fs::read(format!("/proc/{pid}/environ")).unwrap_or_default();
        variables.split(|byte| *byte == 0).any(|variable| variable == self.0.as_bytes())
    }
}
