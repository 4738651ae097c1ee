//! The service's store of files, over HTTP. Uploads are compressed, and downloads are not.

use crate::network::fault;
use anyhow::Result;
use std::collections::HashMap;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{LazyLock, Mutex, OnceLock};

static FILES: LazyLock<Mutex<HashMap<String, Vec<u8>>>> = LazyLock::new(Mutex::default);
static BASE: OnceLock<String> = OnceLock::new();

/// Listens at the port in `STAND_IN_FILES`, which a test allows a confined command, or at any port.
pub fn serve() -> Result<()> {
    let port = std::env::var("STAND_IN_FILES").unwrap_or("0".into());
    let listener = TcpListener::bind(format!("127.0.0.1:{port}"))?;
    BASE.set(format!("http://{}", listener.local_addr()?)).unwrap();
    std::thread::spawn(move || {
        for stream in listener.incoming() {
            std::thread::spawn(move || answer(stream?));
        }
    });
    Ok(())
}

/// Returns the new file's URL.
pub fn add(bytes: Vec<u8>) -> String {
    let mut files = FILES.lock().unwrap();
    let url = format!("{}/{}", BASE.get().unwrap(), files.len());
    files.insert(url.clone(), bytes);
    url
}

pub fn get(url: &str) -> Vec<u8> {
    FILES.lock().unwrap()[url].clone()
}

fn answer(mut stream: TcpStream) -> Result<()> {
    let mut reader = BufReader::new(stream.try_clone()?);
    let head: Vec<_> =
        reader.by_ref().lines().map_while(Result::ok).take_while(|it| !it.is_empty()).collect();
    let words: Vec<_> = head[0].split(' ').collect();
    let url = format!("{}{}", BASE.get().unwrap(), words[1]);
    let length = head.iter().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    let mut body = vec![0; length.unwrap_or(0)];
    reader.read_exact(&mut body)?;
    let call = if words[0] == "PUT" { "upload" } else { "download" };
    if call == "download" && crate::at("missing").exists() {
        return Ok(stream.write_all(b"HTTP/1.1 404 Not Found\r\ncontent-length: 0\r\n\r\n")?);
    }
    let bytes = fault(call, || {
        if call == "download" {
            return Ok(get(&url));
        }
        FILES.lock().unwrap().insert(url, zstd::decode_all(&body[..])?);
        Ok(vec![])
    })?;
    write!(
        stream,
        "HTTP/1.1 200 OK\r\ncontent-length: {}\r\nconnection: close\r\n\r\n",
        bytes.len()
    )?;
    Ok(stream.write_all(&bytes)?)
}
