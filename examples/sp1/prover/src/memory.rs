//! Keeps large witnesses from filling the memory together.
//!
//! A service may have dozens of requests open, and a user can give each a witness of gigabytes.
//! So requests take turns at work that copies a witness, and keep it on disk in between.

use crate::task::Task;
use anyhow::{Context, Result};
use bytes::Bytes;
use std::io::Write;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

/// Smaller bytes are not worth a file.
const LARGE: usize = 16 << 20;

static RUNNING: AtomicUsize = AtomicUsize::new(0);

/// Ends a turn, also if its work panics.
struct Turn;

impl Drop for Turn {
    fn drop(&mut self) {
        RUNNING.fetch_sub(1, Relaxed);
    }
}

/// Lets one request work for each four cores. `work` must not wait for a turn itself.
pub fn in_turn<T>(task: &Task, work: impl FnOnce() -> Result<T>) -> Result<T> {
    let most = std::thread::available_parallelism().map_or(1, |cores| cores.get().div_ceil(4));
    let one_more = |count| (count < most).then_some(count + 1);
    task.wait_for(|| RUNNING.fetch_update(Relaxed, Relaxed, one_more).ok())?;
    let _turn = Turn;
    work()
}

/// Moves the bytes into a temporary file, whose pages the kernel can drop.
pub fn spill(bytes: Vec<u8>) -> Result<Bytes> {
    if bytes.len() < LARGE {
        return Ok(bytes.into());
    }
    let mapped = tempfile::tempfile().and_then(|mut file| {
        file.write_all(&bytes)?;
        // SAFETY: the file has no name, so nothing else changes it.
        unsafe { memmap2::Mmap::map(&file) }
    });
    let folder = std::env::temp_dir();
    let failure =
        || format!("cannot keep {} bytes in {}. Set TMPDIR", bytes.len(), folder.display());
    mapped.map(Bytes::from_owner).with_context(failure)
}
