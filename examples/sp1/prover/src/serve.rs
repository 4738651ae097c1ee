//! The conversation with the node: one thread listens, one works, and one reports progress.

use crate::key_folder::KeyFolder;
use crate::messages::Request;
use crate::task::{Stop, Task, invalid};
use crate::{provers, requests};
use anyhow::{Context, Result};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// The requests without an answer. Whoever removes one answers it, so each gets a single answer.
type Open = Mutex<BTreeMap<u64, Arc<Task>>>;

struct Job {
    id: u64,
    line: Value,
    task: Arc<Task>,
}

pub fn serve(keys: &KeyFolder) -> Result<()> {
    let prover = provers::of(keys)?;
    let open = &Open::default();
    let (queue, jobs) = channel::<Job>();
    let (working, ended) = channel::<()>();
    std::thread::scope(|threads| {
        let listener = threads.spawn(move || {
            let heard = listen(open, &queue);
            open.lock().unwrap().values().for_each(|task| task.cancel());
            heard
        });
        threads.spawn(move || report(open, ended));
        // One proof takes all cores, so requests run one after another.
        for Job { id, line, task } in jobs.iter().filter(|job| !job.task.is_cancelled()) {
            task.enter("reading the request");
            let request = serde_json::from_value::<Request>(line).map_err(invalid);
            let result = request.and_then(|it| requests::answer(keys, &*prover, &it, &task));
            finish(open, id, result);
        }
        drop(working);
        listener.join().expect("the listener does not panic")
    })
}

fn listen(open: &Open, queue: &Sender<Job>) -> Result<()> {
    for text in std::io::stdin().lines() {
        let line: Value = serde_json::from_str(&text?).context("a request is not JSON")?;
        if line["request"] == "start" {
            println!("{}", json!({ "ready": true }));
            continue;
        }
        let id = line["id"].as_u64().context("a request has no id")?;
        if line["request"] == "cancel" {
            cancel(open, id);
        } else {
            let task = Arc::new(Task::default());
            open.lock().unwrap().insert(id, task.clone());
            queue.send(Job { id, line, task })?;
        }
    }
    Ok(())
}

/// A running request is answered when its process has ended, because only then is the memory free.
fn cancel(open: &Open, id: u64) {
    let Some(task) = open.lock().unwrap().get(&id).cloned() else { return };
    task.cancel();
    if task.progress().stage.is_none() {
        finish(open, id, Err(Stop::Cancelled.into()));
    }
}

fn finish(open: &Open, id: u64, result: Result<&str>) {
    if open.lock().unwrap().remove(&id).is_none() {
        return;
    }
    let answer = match result {
        Ok(word) => json!({ "id": id, word: true }),
        Err(error) => match error.downcast_ref() {
            Some(Stop::Cancelled) => json!({ "id": id, "cancelled": true }),
            Some(Stop::Invalid(reason)) => json!({ "id": id, "invalid": reason }),
            Some(Stop::Missing(hashes)) => json!({ "id": id, "missing": hashes }),
            None => json!({ "id": id, "failed": format!("{error:#}") }),
        },
    };
    println!("{answer}");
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
