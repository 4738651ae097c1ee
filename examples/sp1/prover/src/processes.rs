//! SP1 runs a program in a further process. These functions treat a process and its children as one.

use std::collections::HashSet;
use std::path::PathBuf;

fn text(path: PathBuf) -> String {
    std::fs::read_to_string(path).unwrap_or_default()
}

fn children(pid: i32) -> Vec<i32> {
    let threads = std::fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
    let lists: String = threads.map(|thread| text(thread.path().join("children"))).collect();
    lists.split_whitespace().filter_map(|id| id.parse().ok()).collect()
}

/// The CPU time that they have used.
pub fn cpu_ticks(pid: i32) -> u64 {
    let status = text(format!("/proc/{pid}/stat").into());
    let fields = status.rsplit(')').next().unwrap_or_default().split_whitespace();
    let own: u64 = fields.skip(11).take(4).filter_map(|ticks| ticks.parse::<u64>().ok()).sum();
    own + children(pid).into_iter().map(cpu_ticks).sum::<u64>()
}

/// SP1's runs, which keep files in memory that would outlive their processes.
#[derive(Default)]
pub struct Runs(HashSet<String>);

impl Runs {
    /// The names of one run's files and semaphores all contain the same 28 characters.
    pub fn note(&mut self, pid: i32) {
        let maps = text(format!("/proc/{pid}/maps").into());
        let places = maps.match_indices("/dev/shm/sp1_");
        self.0.extend(places.filter_map(|(at, _)| Some(maps.get(at + 9..at + 37)?.to_owned())));
    }

    pub fn delete(&self) {
        for file in std::fs::read_dir("/dev/shm").into_iter().flatten().flatten() {
            if self.0.iter().any(|run| file.file_name().to_string_lossy().contains(run)) {
                std::fs::remove_file(file.path()).ok();
            }
        }
    }
}

/// Kills them, and deletes the files of their runs.
pub fn abandon(pid: i32) {
    // SAFETY: `kill` takes no pointers. Nobody has waited for these processes, so the ids are theirs.
    unsafe { libc::kill(pid, libc::SIGSTOP) };
    let mut runs = Runs::default();
    runs.note(pid);
    children(pid).into_iter().for_each(abandon);
    unsafe { libc::kill(pid, libc::SIGKILL) };
    runs.delete();
}
