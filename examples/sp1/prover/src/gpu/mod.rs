//! Proves on GPUs. Each card has a thread, which keeps one server running and gives it one proof at
//! a time. No real GPU has run this code.
//!
//! SP1's own client does not fit. It downloads the server without checking a hash, waits only a
//! second for it, and cannot tell when it hangs. So this module starts the server itself, and speaks
//! the client's protocol.
//!
//! A card takes a proof only while its server is ready, and rests after failures (`health.rs`).
//! So a broken card does not use up the attempts of jobs that the other cards could do.

mod budget;
mod health;
mod server;

use crate::key_folder::KeyFolder;
use crate::messages::{Memory, Start};
use crate::provers::{Engine, Offer, Wanted, variable};
use crate::sp1::Run;
use crate::task::{TICK, Task, now};
use anyhow::{Context, Result, anyhow, bail, ensure};
use budget::{Budget, USUAL_FOR_CARD};
use health::Health;
use server::{Launch, Server};
use sp1_verifier::ProofFromNetwork;
use statement::{Hash, sha256};
use std::collections::{BTreeMap, VecDeque};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixListener};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex, OnceLock, Weak};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

/// A proof for the next free card. It is abandoned when its request drops it.
struct Ticket {
    program: Hash,
    run: Run,
    for_l1: bool,
    deadline: u64,
    is_taken: AtomicBool,
    result: Mutex<Option<Result<ProofFromNetwork>>>,
    /// Whether the request has found the proof valid.
    is_valid: OnceLock<bool>,
}

struct Shared {
    launch: Launch,
    devices: Vec<u32>,
    queue: Mutex<VecDeque<Weak<Ticket>>>,
    /// Why a card's server did not start, while the card waits for its next try.
    faults: Mutex<BTreeMap<u32, String>>,
    health: Mutex<Health>,
    is_closing: AtomicBool,
}

pub struct Cards {
    shared: Arc<Shared>,
    threads: Vec<JoinHandle<()>>,
    budget: Budget,
    needs_circuit: bool,
    _locks: Vec<UnixListener>,
}

impl Cards {
    pub fn start(keys: &KeyFolder, start: &Start) -> Result<Self> {
        let mut devices = devices(&variable("SP1_GPU").unwrap_or_default())?;
        let needs_circuit = keys.circuit.is_some();
        let budget = budget(start.memory.unwrap_or(u64::MAX), devices.len(), needs_circuit)?;
        devices.truncate(budget.cards);
        let locks = devices.iter().copied().map(lock).collect::<Result<_>>()?;
        let shared = Arc::new(Shared {
            launch: Launch::new(keys)?,
            devices: devices.clone(),
            queue: Mutex::default(),
            faults: Mutex::default(),
            health: Mutex::default(),
            is_closing: AtomicBool::new(false),
        });
        let spawn = |device| {
            let card = Card { device, shared: shared.clone() };
            std::thread::Builder::new().stack_size(crate::STACK).spawn(move || card.run())
        };
        let threads = devices.into_iter().map(spawn).collect::<Result<_, _>>()?;
        Ok(Self { shared, threads, budget, needs_circuit, _locks: locks })
    }

    /// Why no card will take a ticket.
    fn hindrance(&self, ticket: &Ticket) -> Option<anyhow::Error> {
        let faults = self.shared.faults.lock().unwrap();
        if faults.len() == self.threads.len() {
            return Some(anyhow!(faults.values().cloned().collect::<Vec<_>>().join("; ")));
        }
        (now() >= ticket.deadline).then(|| anyhow!("no GPU was free before the deadline"))
    }
}

impl Engine for Cards {
    fn offer(&self) -> Offer {
        let Budget { resident, proof, proof_for_l1, .. } = self.budget;
        let memory = Memory { resident, prove: proof, merge: proof, encode: proof_for_l1 };
        Offer { workers: Some(self.threads.len()), memory: Some(memory), ..Offer::default() }
    }

    fn prove(&self, wanted: &Wanted, task: &Task) -> Result<Vec<u8>> {
        if wanted.for_l1 && self.needs_circuit {
            let needed = self.budget.wanted;
            ensure!(
                self.budget.has_room_for_l1,
                "this host has too little main memory for a final proof. Give it {needed} MiB"
            );
            self.shared.launch.link_circuit()?;
        }
        let ticket = Arc::new(Ticket {
            program: sha256(&wanted.executed.run.elf),
            run: wanted.executed.run.clone(),
            for_l1: wanted.for_l1,
            deadline: task.terms.deadline.unwrap_or(u64::MAX),
            is_taken: AtomicBool::new(false),
            result: Mutex::default(),
            is_valid: OnceLock::new(),
        });
        // An update is already worth money, so its proof goes first.
        let enqueue = if wanted.for_l1 { VecDeque::push_front } else { VecDeque::push_back };
        enqueue(&mut self.shared.queue.lock().unwrap(), Arc::downgrade(&ticket));
        task.enter("waiting for a GPU");
        let made = task.wait_for(|| {
            if !ticket.is_taken.load(Relaxed) {
                return self.hindrance(&ticket).map(Err);
            }
            task.enter("proving on a GPU");
            ticket.result.lock().unwrap().take()
        })??;
        let accepted = wanted.accept(&made);
        ticket.is_valid.get_or_init(|| accepted.is_ok());
        accepted.context("a GPU has made a false proof")
    }
}

impl Drop for Cards {
    fn drop(&mut self) {
        self.shared.is_closing.store(true, Relaxed);
        self.threads.drain(..).for_each(|thread| drop(thread.join()));
    }
}

fn devices(list: &str) -> Result<Vec<u32>> {
    let mut devices = Vec::new();
    for word in list.split(|it: char| it == ',' || it.is_whitespace()).filter(|it| !it.is_empty()) {
        let Ok(device) = word.parse() else {
            bail!("SP1_GPU has \"{word}\". List the cards by their numbers, like 0,1,2,3")
        };
        ensure!(!devices.contains(&device), "SP1_GPU names card {device} twice");
        devices.push(device);
    }
    ensure!(!devices.is_empty(), "SP1_GPU names no card. List their numbers, like 0,1,2,3");
    Ok(devices)
}

/// Decides how many of the listed cards the host has the memory for.
fn budget(host: u64, listed: usize, needs_circuit: bool) -> Result<Budget> {
    let for_card = variable("SP1_GPU_MEMORY").map_or(Some(USUAL_FOR_CARD), |it| it.parse().ok());
    let for_card = for_card.filter(|it| (1_000..=u32::MAX.into()).contains(it));
    let for_card = for_card.context("SP1_GPU_MEMORY must be at least 1000 MiB, like 16000")?;
    let budget = Budget::new(host, listed, for_card, needs_circuit);
    let Budget { cards, has_room_for_l1, wanted, .. } = budget;
    let remedy = "Give the machine or its container more memory";
    ensure!(
        cards > 0,
        "a GPU needs {for_card} MiB of main memory, and this host has {host}. {remedy}"
    );
    if host < wanted {
        let but = if has_room_for_l1 { "" } else { ", and makes no final proofs" };
        eprintln!(
            "this host uses {cards} of its {listed} GPUs{but}, because it has {host} MiB of main \
             memory, and needs {wanted}. {remedy}"
        );
    }
    Ok(budget)
}

/// A second server would take the first one's socket, and find the card's memory full. The lock is
/// an abstract socket: it ends with its process, and holds across users and private folders.
fn lock(device: u32) -> Result<UnixListener> {
    let remedy = "Stop it, or name other cards in SP1_GPU";
    let name = SocketAddr::from_abstract_name(format!("lignum-sp1 GPU {device}"))?;
    let Ok(lock) = UnixListener::bind_addr(&name) else {
        bail!("another node on this machine uses GPU {device}. {remedy}")
    };
    processes::server::expect_free(&sp1_cuda::client::socket_path(device))?;
    Ok(lock)
}

struct Card {
    device: u32,
    shared: Arc<Shared>,
}

impl Card {
    fn run(&self) {
        let Shared { faults, launch, .. } = &*self.shared;
        let mut failures = 0;
        while self.go_on().is_ok() {
            let began = Instant::now();
            let reason = match Server::start(launch, self.device, &mut || self.go_on()) {
                Ok(server) => self.work(server, began.elapsed(), &mut failures),
                Err(reason) => {
                    faults.lock().unwrap().insert(self.device, self.describe(&reason));
                    failures += 1;
                    reason
                }
            };
            let until = Instant::now() + Duration::from_secs((1 << failures.min(7)) / 2);
            if self.go_on().is_ok() {
                eprintln!("{}. Its server starts again", self.describe(&reason));
            }
            while Instant::now() < until && self.go_on().is_ok() {
                std::thread::sleep(TICK);
            }
            faults.lock().unwrap().remove(&self.device);
        }
    }

    /// Proves until the server is of no more use, and says why.
    fn work(&self, mut server: Server, start: Duration, failures: &mut u32) -> anyhow::Error {
        loop {
            if let Err(reason) = self.go_on().and_then(|()| server.expect_alive()) {
                *failures += 1;
                return reason;
            }
            let Some(ticket) = self.take() else {
                std::thread::sleep(TICK);
                continue;
            };
            ticket.is_taken.store(true, Relaxed);
            let mut abandoned = None;
            let made = server.prove(&ticket.program, &ticket.run, ticket.for_l1, &mut || {
                // Only a restart ends a proof. So the card waits for as long as a restart takes.
                if Arc::strong_count(&ticket) == 1 {
                    let since: &Instant = abandoned.get_or_insert_with(Instant::now);
                    ensure!(since.elapsed() < start, "its proof was cancelled");
                }
                ensure!(now() < ticket.deadline, "its proof was not ready at the deadline");
                self.go_on()
            });
            let deliver = |result| *ticket.result.lock().unwrap() = Some(result);
            match made {
                Ok(proof) => deliver(Ok(proof)),
                Err(reason) => {
                    if abandoned.is_none() {
                        self.note(&ticket, false, failures);
                    }
                    deliver(Err(anyhow!(self.describe(&reason))));
                    return reason;
                }
            }
            // The request drops the ticket when it has verified the proof, or is cancelled.
            while Arc::strong_count(&ticket) > 1 && self.go_on().is_ok() {
                std::thread::sleep(TICK);
            }
            let Some(&is_valid) = ticket.is_valid.get() else { continue };
            self.note(&ticket, is_valid, failures);
            if !is_valid {
                return anyhow!("it has made a false proof");
            }
        }
    }

    fn note(&self, ticket: &Ticket, is_proven: bool, failures: &mut u32) {
        *failures = if is_proven { 0 } else { *failures + 1 };
        let mut health = self.shared.health.lock().unwrap();
        health.note(self.device, ticket.for_l1, is_proven, Instant::now());
    }

    fn take(&self) -> Option<Arc<Ticket>> {
        let Shared { devices, faults, health, queue, .. } = &*self.shared;
        let starts = |device: &u32| !faults.lock().unwrap().contains_key(device);
        let running: Vec<_> = devices.iter().copied().filter(starts).collect();
        let health = health.lock().unwrap();
        let allows = |for_l1| health.allows(self.device, for_l1, &running, Instant::now());
        let mut queue = queue.lock().unwrap();
        queue.retain(|it| it.strong_count() > 0);
        let fits = |it: &Weak<Ticket>| it.upgrade().is_some_and(|it| allows(it.for_l1));
        let place = queue.iter().position(fits)?;
        queue.remove(place)?.upgrade()
    }

    fn describe(&self, reason: &anyhow::Error) -> String {
        format!("GPU {}: {reason:#}", self.device)
    }

    fn go_on(&self) -> Result<()> {
        ensure!(!self.shared.is_closing.load(Relaxed), "the command ends");
        Ok(())
    }
}
