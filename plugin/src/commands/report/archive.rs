//! Writes the tar file of a report. All content passes through [`Redaction`].

use std::path::Path;

use anyhow::{Context as _, Result};
use flate2::Compression;
use flate2::write::GzEncoder;
use k8s_openapi::jiff::Timestamp;

use super::redact::Redaction;
use crate::new_file::NewFile;

/// An archive that is being written.
pub(super) struct Archive {
    tar: tar::Builder<GzEncoder<NewFile>>,
    folder: String,
    time: u64,
    /// The strings to redact.
    pub(super) redaction: Redaction,
    missing: Vec<String>,
}

impl Archive {
    /// Creates an archive whose files are all in `folder`.
    ///
    /// # Errors
    /// The file already exists or cannot be written.
    pub(super) fn create(path: &Path, folder: &str, now: Timestamp) -> Result<Self> {
        let packed = GzEncoder::new(NewFile::create(path)?, Compression::default());
        Ok(Self {
            tar: tar::Builder::new(packed),
            folder: folder.to_owned(),
            time: u64::try_from(now.as_second()).unwrap_or_default(),
            redaction: Redaction::default(),
            missing: vec![],
        })
    }

    /// Adds a text file.
    ///
    /// # Errors
    /// The archive cannot be written.
    pub(super) fn text(&mut self, name: &str, text: &str) -> Result<()> {
        let text = self.redaction.text(&anstream::adapter::strip_str(text).to_string())?;
        let mut header = tar::Header::new_gnu();
        header.set_size(text.len() as u64);
        header.set_mode(0o600);
        header.set_mtime(self.time);
        let path = format!("{}/{name}", self.folder);
        let added = self.tar.append_data(&mut header, path, text.as_bytes());
        added.context("cannot write the archive")
    }

    /// Adds a text file, or records why its content could not be read.
    ///
    /// # Errors
    /// The archive cannot be written.
    pub(super) fn text_or_reason(&mut self, name: &str, text: Result<String>) -> Result<()> {
        match text {
            Ok(text) => self.text(name, &text)?,
            Err(error) => self.note_missing(name, &error),
        }
        Ok(())
    }

    /// Records why a part could not be read.
    pub(super) fn note_missing(&mut self, name: &str, error: &anyhow::Error) {
        self.missing.push(format!("{name}: {error:#}"));
    }

    /// The parts that could not be read, each with the reason.
    pub(super) fn missing(&self) -> &[String] {
        &self.missing
    }

    /// Finishes the archive, moves it to its final path, and returns its size in bytes.
    ///
    /// # Errors
    /// The archive cannot be written.
    pub(super) fn keep(mut self) -> Result<u64> {
        if !self.missing.is_empty() {
            let missing = self.missing.join("\n") + "\n";
            self.text("missing.txt", &missing)?;
        }
        let packed = self.tar.into_inner().context("cannot write the archive")?;
        packed.finish().context("cannot write the archive")?.keep()
    }
}
