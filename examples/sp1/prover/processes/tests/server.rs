//! Shell scripts stand in for SP1's server.

use processes::server::{ServerProcess, expect_free};
use std::os::unix::net::UnixListener;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

/// A socket's path has at most 107 bytes, so the folder is not among the builds.
struct Stage(PathBuf);

impl Stage {
    fn new(name: &str) -> Self {
        let folder = std::env::temp_dir().join(format!("lignum-{name}-{}", std::process::id()));
        std::fs::create_dir_all(&folder).unwrap();
        Self(folder)
    }

    fn spawn(&self, script: &str) -> anyhow::Result<ServerProcess> {
        let mut command = Command::new("bash");
        command.args(["-c", script]).current_dir(&self.0);
        ServerProcess::spawn(command, self.0.join("socket"))
    }

    /// Waits for the script to write a line into a file.
    fn read(&self, name: &str) -> String {
        let text = || std::fs::read_to_string(self.0.join(name)).unwrap_or_default();
        until(|| text().ends_with('\n'));
        text().trim().into()
    }
}

impl Drop for Stage {
    fn drop(&mut self) {
        std::fs::remove_dir_all(&self.0).ok();
    }
}

fn until(mut holds: impl FnMut() -> bool) {
    let began = Instant::now();
    while !holds() {
        assert!(began.elapsed() < Duration::from_secs(60), "it has not happened in a minute");
        std::thread::sleep(Duration::from_millis(10));
    }
}

fn is_running(pid: &str) -> bool {
    std::fs::read_to_string(format!("/proc/{pid}/stat")).is_ok_and(|it| !it.contains(") Z "))
}

#[test]
fn a_crashed_server_leaves_no_executor_and_spares_those_of_other_cards() {
    let (stage, other) = (Stage::new("crash"), Stage::new("other"));
    let executor = "sleep 100 & echo $! > executor";
    let _lasting = other.spawn(&format!("{executor}; wait")).unwrap();
    let mut server = stage.spawn(&format!("{executor}; sleep 0.2; kill -9 $$")).unwrap();
    until(|| server.expect_alive().is_err());
    assert!(is_running(&stage.read("executor")));
    drop(server);
    until(|| !is_running(&stage.read("executor")));
    assert!(is_running(&other.read("executor")));
}

#[test]
fn a_little_cpu_is_a_hang_and_a_second_of_it_is_work() {
    let works_after_a_minute = |ticks: u32| {
        let stage = Stage::new("hang");
        let script = format!(
            "until [[ -f go ]]; do :; done
            used() {{ read -ra fields < /proc/$$/stat; now=$((fields[13] + fields[14])); }}
            used; goal=$((now + {ticks})); while ((now < goal)); do used; done
            echo > done; exec sleep 100"
        );
        let (mut server, began) = (stage.spawn(&script).unwrap(), Instant::now());
        server.begin_request(began);
        std::fs::write(stage.0.join("go"), "").unwrap();
        stage.read("done");
        server.expect_working(began + Duration::from_secs(59)).unwrap();
        server.expect_working(began + Duration::from_secs(61)).is_ok()
    };
    assert_eq!([5, 105].map(works_after_a_minute), [false, true]);
}

#[test]
fn only_a_missing_or_dead_socket_is_free() {
    let stage = Stage::new("socket");
    let socket = stage.0.join("socket");
    let reason = |path: &Path| expect_free(path).unwrap_err().to_string();
    let server = stage.spawn("exec sleep 100").unwrap();

    // Another program takes the path, and keeps it over a restart of this server.
    let listener = UnixListener::bind(&socket).unwrap();
    drop(server);
    assert!(reason(&socket).contains("listens at"));
    assert!(stage.spawn("true").is_err());
    drop(listener);
    until(|| expect_free(&socket).is_ok());

    // Root is denied no socket, so a loop of links stands for any other error.
    let unknown = stage.0.join("loop");
    std::os::unix::fs::symlink(&unknown, &unknown).unwrap();
    assert!(reason(&unknown).contains("may listen at"));
}
