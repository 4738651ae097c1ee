//! One open request: how far it has come, and how it can end without a result.

use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

/// An end that is not this host's fault. Every other error is answered with `failed`.
#[derive(Debug)]
pub enum Stop {
    /// The block or the proof is wrong, so no host should try again.
    Invalid(String),
    /// The hashes of the parts that the node must add to the witness.
    Missing(Vec<String>),
    Cancelled,
}

impl std::fmt::Display for Stop {
    fn fmt(&self, formatter: &mut std::fmt::Formatter) -> std::fmt::Result {
        match self {
            Self::Invalid(reason) => formatter.write_str(reason),
            Self::Missing(hashes) => write!(formatter, "the witness lacks {}", hashes.join(", ")),
            Self::Cancelled => formatter.write_str("cancelled"),
        }
    }
}

impl std::error::Error for Stop {}

pub fn invalid(reason: impl std::fmt::Display) -> anyhow::Error {
    Stop::Invalid(format!("{reason:#}")).into()
}

#[derive(Default)]
pub struct Task {
    cancelled: AtomicBool,
    progress: Mutex<Progress>,
}

#[derive(Clone, Copy, Default)]
pub struct Progress {
    /// Absent while the request waits for earlier ones.
    pub stage: Option<&'static str>,
    /// The finished phases of SP1's inner proofs. Each inner proof has four.
    phases: u32,
}

impl Progress {
    /// SP1 does not say how many inner proofs a run needs. This fraction rises with each phase and
    /// never reaches 1, so the node's time limit holds for one phase, however large the block is.
    pub fn fraction(&self) -> f64 {
        f64::from(self.phases) / f64::from(self.phases + 16)
    }
}

impl Task {
    /// A task that no node watches.
    pub fn unattended() -> Self {
        Self::default()
    }

    pub fn cancel(&self) {
        self.cancelled.store(true, Ordering::Relaxed);
    }

    pub fn is_cancelled(&self) -> bool {
        self.cancelled.load(Ordering::Relaxed)
    }

    pub fn enter(&self, stage: &'static str) {
        self.progress.lock().unwrap().stage = Some(stage);
    }

    pub fn finish_phase(&self) {
        self.progress.lock().unwrap().phases += 1;
    }

    pub fn progress(&self) -> Progress {
        *self.progress.lock().unwrap()
    }
}
