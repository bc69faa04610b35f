//! A command and typed functions that use each part of the host.
use std::io::{BufRead, BufReader, Write};
use std::sync::atomic::{AtomicU32, Ordering};
use std::{env, fs, net};

use exports::test::probe::order_book::{self, Line, Problem};
use wasip2::http::{outgoing_handler, types::*};
use wasip2::io::streams::StreamError;
use windrow::task::{context, durable};

wit_bindgen::generate!({ path: ["../../../../sdk/wit", "probe.wit"], world: "test:probe/probe", generate_all });

struct Probe;
export!(Probe);
wasip2::cli::command::export!(Probe);

fn text(e: impl std::fmt::Debug) -> String {
    format!("{e:?}")
}

/// Passes stdin through a file, and prints it with the file's name, the first argument and the variable WORD.
fn command() -> std::io::Result<()> {
    fs::create_dir("/tmp/a")?;
    std::io::copy(&mut std::io::stdin(), &mut fs::File::create("/tmp/a/old")?)?;
    fs::rename("/tmp/a/old", "/tmp/a/new")?;
    let path = fs::read_dir("/tmp/a")?.next().unwrap()?.path();
    let argument = env::args().nth(1).ok_or(std::io::ErrorKind::InvalidInput)?;
    println!("{} {} {argument} {}", fs::read_to_string(&path)?, path.display(), env::var("WORD").unwrap());
    Ok(())
}

impl wasip2::exports::cli::run::Guest for Probe {
    fn run() -> Result<(), ()> {
        command().map_err(drop)
    }
}

impl exports::windrow::task::manifest::Guest for Probe {
    fn describe() -> String {
        r#"{"tasks": [{"name": "count", "defaults": {"priority": 7}}], "workflows": [{"name": "counting", "tasks": {"one": {"task": ".count"}}}]}"#.into()
    }
}

impl order_book::GuestCart for Probe {
    fn new() -> Self {
        Probe
    }
}

impl order_book::Guest for Probe {
    type Cart = Probe;

    fn price(lines: Vec<Line>, code: Option<String>) -> Result<u64, Problem> {
        match code {
            Some(code) => Err(Problem::UnknownCode(code)),
            None if lines.is_empty() => Err(Problem::Skipped),
            None => Ok(lines.iter().map(|l| l.count as u64 * l.unit_cents).sum()),
        }
    }
}

#[inline(never)]
fn give_up() {
    panic!("on purpose")
}

impl Guest for Probe {
    fn count() -> u32 {
        static CALLS: AtomicU32 = AtomicU32::new(0);
        CALLS.fetch_add(1, Ordering::Relaxed) + 1
    }

    fn divide(a: f64, b: f64) -> f64 {
        a / b
    }

    fn misbehave(how: String) -> u32 {
        match how.as_str() {
            "panic" => give_up(),
            "exit" => std::process::exit(0),
            "listen" => drop(net::TcpListener::bind("127.0.0.1:80")),
            "udp" => drop(net::UdpSocket::bind("127.0.0.1:53")),
            "handles" => loop {
                std::mem::forget(Fields::new());
            },
            "buffers" => {
                let fields = Fields::new();
                while fields.append("a", &[b'a'; 4096]).is_ok() {}
            }
            _ => loop {},
        }
        0
    }

    /// Posts `upload` pieces of 4 KiB, or sends a GET. Returns the status, the body and the number of trailers.
    fn fetch(https: bool, authority: String, path: String, upload: u32, timeout_ms: Option<u64>) -> Result<String, String> {
        let (request, options) = (OutgoingRequest::new(Fields::new()), RequestOptions::new());
        request.set_method(if upload > 0 { &Method::Post } else { &Method::Get }).unwrap();
        request.set_scheme(Some(if https { &Scheme::Https } else { &Scheme::Http })).unwrap();
        request.set_authority(Some(&authority)).unwrap();
        request.set_path_with_query(Some(&path)).unwrap();
        options.set_first_byte_timeout(timeout_ms.map(|ms| ms * 1_000_000)).unwrap();
        options.set_between_bytes_timeout(options.first_byte_timeout()).unwrap();
        let body = request.body().unwrap();
        let future = outgoing_handler::handle(request, Some(options)).map_err(text)?;
        let stream = body.write().unwrap();
        for _ in 0..upload {
            stream.blocking_write_and_flush(&[b'x'; 4096]).map_err(text)?;
        }
        drop(stream);
        OutgoingBody::finish(body, None).map_err(text)?;

        future.subscribe().block();
        let response = future.get().unwrap().unwrap().map_err(text)?;
        let body = response.consume().unwrap();
        let (stream, mut content) = (body.stream().unwrap(), Vec::new());
        loop {
            match stream.blocking_read(1 << 16) {
                Ok(bytes) => content.extend(bytes),
                Err(StreamError::Closed) => break,
                Err(StreamError::LastOperationFailed(e)) => return Err(text(http_error_code(&e))),
            }
        }
        drop(stream);
        let trailers = IncomingBody::finish(body).get().unwrap().unwrap().map_err(text)?;
        Ok(format!("{} {} {}", response.status(), String::from_utf8_lossy(&content), trailers.map_or(0, |t| t.entries().len())))
    }

    fn talk(address: String, line: String) -> Result<String, String> {
        let mut stream = net::TcpStream::connect(address).map_err(text)?;
        stream.write_all(line.as_bytes()).map_err(text)?;
        BufReader::new(stream).lines().next().unwrap().map_err(text)
    }

    fn secret_length(name: String) -> Result<u32, TaskError> {
        Ok(context::secret(&name)?.len() as u32)
    }

    fn flaky() -> u32 {
        if context::current().attempt == 1 {
            context::retry("not yet", Some(1));
        }
        context::current().attempt
    }

    /// Keeps a random number and an open file across each kind of wait.
    fn saga() -> Result<Vec<String>, TaskError> {
        let drawn = wasip2::random::random::get_random_u64() as u32;
        let mut file = fs::File::create("/tmp/saga").unwrap();
        context::progress("0.5")?;
        let child = durable::spawn(&format!(r#"{{"task": ".divide", "args": [{drawn}, 1]}}"#))?;
        write!(file, "{}", durable::join(&child, None)? == format!("{drawn}.0")).unwrap();
        durable::sleep(1)?;
        let missed = match durable::receive_signal("never", Some(1)) {
            Err(TaskError::Cancelled) => return Err(TaskError::Cancelled),
            other => text(other),
        };
        let signal = durable::receive_signal("go", None)?;
        Ok(vec![fs::read_to_string("/tmp/saga").unwrap(), missed, signal])
    }
}
