//! The conversation with the node: one thread listens, some work, and one reports progress.

use crate::key_folder::KeyFolder;
use crate::messages::{Request, Role, Start};
use crate::task::{Stop, Task, Terms, invalid};
use crate::{provers, requests};
use anyhow::{Context, Result};
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// The requests without an answer. Whoever removes one answers it, so each gets a single answer.
type Open = Mutex<BTreeMap<u64, Arc<Task>>>;

struct Job {
    line: Value,
    task: Arc<Task>,
}

pub fn serve(keys: &KeyFolder) -> Result<()> {
    let Some(first) = std::io::stdin().lines().next() else { return Ok(()) };
    let start: Start = serde_json::from_str(&first?).context("the first line is not `start`")?;
    let prover = &*match start.role {
        Role::Prove => provers::of(keys, &start)?,
        Role::Verify => provers::verifier(keys),
    };
    let offer = prover.offer();
    let mut ready = serde_json::to_value(&offer)?;
    ready["ready"] = true.into();
    println!("{ready}");

    let open = &Open::default();
    let work = move |Job { line, task }| {
        task.enter("reading the request");
        let request = serde_json::from_value::<Request>(line).map_err(invalid);
        finish(open, &task, request.and_then(|it| requests::answer(keys, prover, &it, &task)));
    };
    let (queue, jobs) = channel::<Job>();
    let (working, ended) = channel::<()>();
    std::thread::scope(|threads| {
        let listener = threads.spawn(move || {
            let heard = listen(open, &queue);
            open.lock().unwrap().values().for_each(|task| task.cancel(false));
            heard
        });
        threads.spawn(move || report(open, ended));
        for job in jobs.iter().filter(|job| !job.task.is_cancelled()) {
            if offer.is_concurrent {
                let thread = std::thread::Builder::new().stack_size(crate::STACK);
                thread.spawn_scoped(threads, move || work(job)).expect("a thread starts");
            } else {
                work(job);
            }
        }
        drop(working);
        listener.join().expect("the listener does not panic")
    })
}

fn listen(open: &Open, queue: &Sender<Job>) -> Result<()> {
    for text in std::io::stdin().lines() {
        let line: Value = serde_json::from_str(&text?).context("a request is not JSON")?;
        let terms = Terms::deserialize(&line).context("a request has no id, or a wrong field")?;
        let known = open.lock().unwrap().get(&terms.id).cloned();
        match (line["request"].as_str(), known) {
            (Some("cancel"), Some(task)) => cancel(open, &task, line["reason"] == "unneeded"),
            (Some("stored"), Some(task)) => task.hear_stored(),
            (Some("cancel" | "stored"), None) => {}
            _ => {
                let task = Arc::new(Task::new(terms));
                open.lock().unwrap().insert(task.terms.id, task.clone());
                queue.send(Job { line, task })?;
            }
        }
    }
    Ok(())
}

/// A running request is answered when its process has ended, because only then is the memory free.
fn cancel(open: &Open, task: &Task, is_unneeded: bool) {
    task.cancel(is_unneeded);
    if task.progress().stage.is_none() {
        finish(open, task, Err(Stop::Cancelled.into()));
    }
}

fn finish(open: &Open, task: &Task, result: Result<&str>) {
    if open.lock().unwrap().remove(&task.terms.id).is_none() {
        return;
    }
    let fields = match result {
        Ok(word) => json!({ word: true }),
        Err(error) => match error.downcast_ref() {
            Some(Stop::Cancelled) => json!({ "cancelled": true }),
            Some(Stop::Invalid(reason)) => json!({ "invalid": reason }),
            Some(Stop::Missing(hashes)) => json!({ "missing": hashes }),
            Some(Stop::Unavailable(reason)) => json!({ "failed": reason, "unavailable": true }),
            None => json!({ "failed": format!("{error:#}") }),
        },
    };
    println!("{}", task.answer(fields));
}

fn report(open: &Open, ended: Receiver<()>) {
    while ended.recv_timeout(Duration::from_secs(5)) == Err(RecvTimeoutError::Timeout) {
        for (id, task) in open.lock().unwrap().iter() {
            let progress = task.progress();
            if let Some(stage) = progress.stage {
                println!(
                    "{}",
                    json!({ "id": id, "progress": progress.fraction(), "stage": stage })
                );
            }
        }
    }
}
