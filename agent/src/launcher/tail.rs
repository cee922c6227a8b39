//! Forwards etcd's stderr to the container log, and keeps the first line and the last lines for the agent.

use std::collections::VecDeque;
use std::io::{Read, Write};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::oneshot;

use crate::process::runtime::lock;

/// The lines of a stream that are kept.
#[derive(Debug, Default)]
pub(crate) struct Kept {
    /// The first line. For an invalid flag, etcd prints the error first and then its long usage text.
    pub(crate) first: Option<String>,
    /// The last lines, oldest first. The first line of a panic stays, however long its stack trace is.
    pub(crate) last: VecDeque<String>,
}

/// Captures lines of a stream while forwarding it.
#[derive(Debug)]
pub(crate) struct Tail {
    kept: Arc<Mutex<Kept>>,
    ended: oneshot::Receiver<()>,
}

/// The number of trailing lines to keep.
const LINES: usize = 40;
/// Captured lines are truncated to this length.
const LINE_BYTES: usize = 4096;

impl Tail {
    /// Copies `from` to `to` on a separate thread, so that a slow reader of `to` cannot delay signal forwarding.
    pub(crate) fn tee(from: impl Read + Send + 'static, to: impl Write + Send + 'static) -> std::io::Result<Self> {
        let kept = Arc::<Mutex<Kept>>::default();
        let (end, ended) = oneshot::channel();
        let lines = kept.clone();
        std::thread::Builder::new().name("stderr".to_owned()).spawn(move || {
            copy(from, to, &lines);
            _ = end.send(());
        })?;
        Ok(Self { kept, ended })
    }

    /// Returns the lines after EOF. Waits only briefly, because a grandchild may still hold the stream open.
    pub(crate) async fn finish(self) -> Kept {
        _ = tokio::time::timeout(Duration::from_millis(200), self.ended).await;
        std::mem::take(&mut *lock(&self.kept))
    }
}

fn copy(mut from: impl Read, mut to: impl Write, kept: &Mutex<Kept>) {
    let (mut buffer, mut line) = ([0; 4096], Vec::new());
    let keep = |line: &[u8]| {
        let mut kept = lock(kept);
        let line = String::from_utf8_lossy(line).into_owned();
        kept.first.get_or_insert_with(|| line.clone());
        if kept.last.len() == LINES {
            let is_panic = kept.last.front().is_some_and(|line| line.starts_with("panic: "));
            kept.last.remove(usize::from(is_panic));
        }
        kept.last.push_back(line);
    };
    loop {
        let read = match from.read(&mut buffer) {
            Ok(0) => break,
            Ok(read) => &buffer[..read],
            Err(error) if error.kind() == std::io::ErrorKind::Interrupted => continue,
            Err(_) => break,
        };
        // Keep reading the child's stderr even if forwarding fails.
        _ = to.write_all(read).and_then(|()| to.flush());
        for piece in read.split_inclusive(|&byte| byte == b'\n') {
            let whole = piece.ends_with(b"\n");
            let piece = piece.strip_suffix(b"\n").unwrap_or(piece);
            let room = LINE_BYTES.saturating_sub(line.len()).min(piece.len());
            line.extend_from_slice(&piece[..room]);
            if whole {
                keep(&line);
                line.clear();
            }
        }
    }
    if !line.is_empty() {
        keep(&line);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_last_lines_are_kept_and_every_byte_is_forwarded() {
        let text: String = (0..100).map(|i| format!("line {i}\n")).collect::<String>() + "the end";
        let (ours, theirs) = std::os::unix::net::UnixStream::pair().unwrap();
        let tail = Tail::tee(std::io::Cursor::new(text.clone()), ours).unwrap();
        let Kept { first, last } = tail.finish().await;
        assert_eq!(first.unwrap(), "line 0");
        assert_eq!(last.len(), LINES);
        assert_eq!(last.front().unwrap(), "line 61");
        assert_eq!(last.back().unwrap(), "the end");
        let mut copied = String::new();
        std::io::BufReader::new(theirs).read_to_string(&mut copied).unwrap();
        assert_eq!(copied, text);
    }

    #[tokio::test]
    async fn a_panic_outlasts_its_stack_trace() {
        let text = "starting\npanic: why\n".to_owned() + &"frame\n".repeat(3 * LINES);
        let lines = Tail::tee(std::io::Cursor::new(text), std::io::sink())
            .unwrap()
            .finish()
            .await
            .last;
        assert_eq!((lines[0].as_str(), lines.len()), ("panic: why", LINES));
    }

    #[tokio::test]
    async fn a_long_line_is_truncated_and_the_next_is_kept() {
        let text = "x".repeat(3 * LINE_BYTES) + "\nnext\n";
        let tail = Tail::tee(std::io::Cursor::new(text), std::io::sink()).unwrap();
        let lines = tail.finish().await.last;
        assert_eq!(lines.len(), 2);
        assert_eq!(lines[0].len(), LINE_BYTES);
        assert_eq!(lines[1], "next");
    }
}
