//! One open request: how far it has come, what the node has said about it, and how it can end without a result.

use anyhow::Result;
use serde::Deserialize;
use serde_json::{Value, json};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::{Duration, Instant, SystemTime};

/// An end that is not this host's fault. Every other error is answered with `failed` alone.
#[derive(Debug)]
pub enum Stop {
    /// The block or the proof is wrong, so no host should try again.
    Invalid(String),
    /// The hashes of the parts that the node must add to the witness.
    Missing(Vec<String>),
    /// The proving service makes no proof at the moment, and has charged nothing.
    Unavailable(String),
    Cancelled,
}

impl std::fmt::Display for Stop {
    fn fmt(&self, formatter: &mut std::fmt::Formatter) -> std::fmt::Result {
        match self {
            Self::Invalid(reason) | Self::Unavailable(reason) => formatter.write_str(reason),
            Self::Missing(hashes) => write!(formatter, "the witness lacks {}", hashes.join(", ")),
            Self::Cancelled => formatter.write_str("cancelled"),
        }
    }
}

impl std::error::Error for Stop {}

pub fn invalid(reason: impl std::fmt::Display) -> anyhow::Error {
    Stop::Invalid(format!("{reason:#}")).into()
}

pub fn unavailable(reason: impl std::fmt::Display) -> anyhow::Error {
    Stop::Unavailable(format!("{reason:#}")).into()
}

/// Seconds since 1970.
pub fn now() -> u64 {
    SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs()
}

/// The pause between two looks at something that a thread waits for.
pub const TICK: Duration = Duration::from_millis(20);

/// The fields that every request can have.
#[derive(Default, Deserialize)]
pub struct Terms {
    pub id: u64,
    /// In seconds since 1970.
    pub deadline: Option<u64>,
    /// The text that the node has stored last for this proof.
    pub purchase: Option<String>,
}

#[derive(Default)]
pub struct Task {
    pub terms: Terms,
    cancelled: AtomicBool,
    unneeded: AtomicBool,
    stored: AtomicBool,
    progress: Mutex<Progress>,
    /// The newest text and cost of a purchase.
    purchase: Mutex<(Option<String>, Option<u128>)>,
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
    pub fn new(terms: Terms) -> Self {
        Self { purchase: Mutex::new((terms.purchase.clone(), None)), terms, ..Self::default() }
    }

    /// A task that no node watches.
    pub fn unattended() -> Self {
        Self::default()
    }

    /// A proof that is still needed may be asked for again, by this host or another.
    pub fn cancel(&self, is_unneeded: bool) {
        self.unneeded.fetch_or(is_unneeded, Relaxed);
        self.cancelled.store(true, Relaxed);
    }

    pub fn is_cancelled(&self) -> bool {
        self.cancelled.load(Relaxed)
    }

    pub fn is_unneeded(&self) -> bool {
        self.unneeded.load(Relaxed)
    }

    /// Looks again and again until there is something, or the request is cancelled.
    pub fn wait_for<T>(&self, mut look: impl FnMut() -> Option<T>) -> Result<T> {
        while !self.is_cancelled() {
            match look() {
                Some(found) => return Ok(found),
                None => std::thread::sleep(TICK),
            }
        }
        Err(Stop::Cancelled.into())
    }

    pub fn sleep(&self, time: Duration) -> Result<()> {
        let since = Instant::now();
        self.wait_for(|| (since.elapsed() >= time).then_some(()))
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

    /// Sends a line `buy` or `bought`, and waits until the node has stored it. A node that refuses
    /// cancels the request.
    pub fn store(&self, word: &str, text: String, cost: u128) -> Result<()> {
        println!("{}", json!({ "id": self.terms.id, word: text, "cost": cost.to_string() }));
        self.wait_for(|| self.stored.swap(false, Relaxed).then_some(()))?;
        *self.purchase.lock().unwrap() = (Some(text), Some(cost));
        Ok(())
    }

    pub fn hear_stored(&self) {
        self.stored.store(true, Relaxed);
    }

    pub fn purchase(&self) -> Option<String> {
        self.purchase.lock().unwrap().0.clone()
    }

    /// Corrects the cost of the newest purchase after a cancel, when only the answer is left to say it.
    pub fn set_cost(&self, cost: u128) {
        self.purchase.lock().unwrap().1 = Some(cost);
    }

    /// Completes an answer.
    pub fn answer(&self, mut fields: Value) -> Value {
        fields["id"] = self.terms.id.into();
        if let Some(cost) = self.purchase.lock().unwrap().1 {
            fields["cost"] = cost.to_string().into();
        }
        fields
    }
}
