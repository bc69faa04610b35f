//! Monitors a website, for example during the hours after a release.
use std::time::{Duration, Instant};

use windrow::task::{context, durable};
use wstd::http::{Body, Client, Error, Request};

wit_bindgen::generate!({
    path: ["../../../sdk/wit", "uptime.wit"],
    world: "example:uptime/uptime",
    generate_all,
});

struct Uptime;
export!(Uptime);

const TIMEOUT: Duration = Duration::from_secs(10);

/// Returns the status, and whether the page contains the text. It reads the body only if it has to.
async fn load(url: String, text: Option<String>) -> Result<(u16, bool), Error> {
    let mut client = Client::new();
    client.set_first_byte_timeout(TIMEOUT);
    client.set_between_bytes_timeout(TIMEOUT);
    let mut response = client.send(Request::get(url).body(Body::empty())?).await?;
    let found = match text {
        Some(text) => response.body_mut().str_contents().await?.contains(&text),
        None => true,
    };
    Ok((response.status().as_u16(), found))
}

impl Guest for Uptime {
    fn check(url: String, text: Option<String>) -> Result<Response, Problem> {
        let start = Instant::now();
        match wstd::runtime::block_on(load(url, text)) {
            Err(e) => Err(Problem::Unreachable(e.to_string())),
            Ok((status @ 400.., _)) => Err(Problem::BadStatus(status)),
            Ok((_, false)) => Err(Problem::TextMissing),
            Ok((status, true)) => Ok(Response {
                status,
                milliseconds: start.elapsed().as_millis() as u64,
            }),
        }
    }

    fn watch(url: String, checks: u32, every_seconds: u32) -> Result<Vec<Outage>, TaskError> {
        let mut outages: Vec<Outage> = Vec::new();
        for n in 1..=checks {
            match (Self::check(url.clone(), None), outages.last_mut()) {
                (Ok(_), _) => {}
                (Err(_), Some(last)) if last.first_check + last.checks == n => last.checks += 1,
                (Err(problem), _) => outages.push(Outage {
                    first_check: n,
                    checks: 1,
                    reason: problem.to_string(),
                }),
            }
            context::progress(&format!(r#"{{"done": {n}, "total": {checks}}}"#))?;
            if n < checks {
                durable::sleep(u64::from(every_seconds) * 1000)?;
            }
        }
        Ok(outages)
    }
}
