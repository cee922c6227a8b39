//! Tests against the programs of age, of which the released images had 1.3 and 1.4.

use std::process::Command;

use tempfile::TempDir;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

use super::*;

const VERSIONS: [&str; 2] = ["v1.3.2", "v1.4.0"];
/// Bytes of plain text in a full chunk.
const CHUNK: usize = 64 << 10;
const LENGTHS: [usize; 6] = [0, 1, CHUNK - 1, CHUNK, CHUNK + 1, 3 * CHUNK];
/// Scripts that write each kind of key to `$1`, and print its recipient.
const KINDS: [&str; 4] = [
    r#"age-keygen -pq=true -o "$1" && age-keygen -y "$1""#,
    r#"age-keygen -pq=false -o "$1" && age-keygen -y "$1""#,
    r#"ssh-keygen -q -N '' -t ed25519 -f "$1" && cat "$1.pub""#,
    r#"ssh-keygen -q -N '' -t rsa -b 2048 -m PEM -f "$1" && cat "$1.pub""#,
];

fn run(command: &mut Command) -> Vec<u8> {
    let output = command.output().unwrap();
    assert!(output.status.success(), "{output:?}");
    output.stdout
}

fn age(version: &str) -> PathBuf {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/../hack/age.sh");
    let path = String::from_utf8(run(Command::new(script).arg(version))).unwrap();
    path.trim().into()
}

struct Key {
    settings: TempDir,
    recipient: String,
}

impl Key {
    fn new(age: &Path, kind: &str) -> Self {
        let settings = tempfile::tempdir().unwrap();
        let path = format!(
            "{}:{}",
            age.with_file_name("").display(),
            std::env::var("PATH").unwrap()
        );
        let mut shell = Command::new("sh");
        shell.env("PATH", path).args(["-c", kind, "sh"]);
        let printed = String::from_utf8(run(shell.arg(settings.path().join(AGE_IDENTITY)))).unwrap();
        let recipient = printed.trim().to_owned();
        Self { settings, recipient }
    }

    fn file(&self) -> PathBuf {
        self.settings.path().join(AGE_IDENTITY)
    }

    /// Decrypts at once and as a stream, which must agree.
    async fn open(&self, file: &[u8]) -> Result<Vec<u8>, BackupError> {
        let keys = Keys::new(Some(self.settings.path()));
        let damaged = |error: std::io::Error| BackupError::new(Reason::BackupUnreadable, error.to_string());
        let streamed = async {
            let mut plain = vec![];
            let mut reader = keys.decrypt_stream(file, damaged).await?;
            reader.read_to_end(&mut plain).await.map_err(damaged)?;
            Ok::<_, BackupError>(plain)
        };
        let whole = keys.decrypt(file);
        assert!(streamed.await.ok() == whole.clone().ok());
        whole
    }
}

fn with_file(command: &mut Command, content: &[u8]) -> Vec<u8> {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, content).unwrap();
    run(command.arg(file.path()))
}

async fn encrypted(plain: &[u8], recipients: &[String]) -> Result<Vec<u8>, BackupError> {
    let mut file = vec![];
    let mut writer = encrypt(recipients, &mut file).await?;
    writer.write_all(plain).await.unwrap();
    writer.shutdown().await.unwrap();
    drop(writer);
    Ok(file)
}

#[tokio::test]
#[ignore = "make long-tests: needs age, which Go builds"]
async fn each_recipient_opens_what_either_side_has_encrypted_and_nobody_else() {
    for age in VERSIONS.map(age) {
        for kind in KINDS {
            let [first, second, stranger] = [kind; 3].map(|kind| Key::new(&age, kind));
            let recipients = [first.recipient.clone(), second.recipient.clone()];
            for length in LENGTHS {
                let plain: Vec<_> = (0..length).map(|at| (at % 251) as u8).collect();
                let flags = ["-r", &first.recipient, "-r", &second.recipient];
                let theirs = with_file(Command::new(&age).args(flags), &plain);
                let ours = encrypted(&plain, &recipients).await.unwrap();
                for key in [&first, &second] {
                    assert!(key.open(&theirs).await.unwrap() == plain, "{kind}, {length}");
                    let opened = with_file(Command::new(&age).args(["-d", "-i"]).arg(key.file()), &ours);
                    assert!(opened == plain, "{kind}, {length}");
                }
                let refusal = stranger.open(&theirs).await.unwrap_err();
                assert_eq!(refusal.missing, Some(Prerequisite::Identity), "{kind}: {refusal}");
            }
        }
    }
}

#[tokio::test]
#[ignore = "make long-tests: needs age, which Go builds"]
async fn a_changed_or_truncated_file_gives_nothing() {
    let key = Key::new(&age(VERSIONS[1]), KINDS[1]);
    let recipients = [key.recipient.clone()];
    let file = encrypted(b"secret", &recipients).await.unwrap();
    for at in 0..file.len() {
        let mut changed = file.clone();
        changed[at] ^= 1;
        assert!(key.open(&changed).await.is_err(), "byte {at}");
        assert!(key.open(&file[..at]).await.is_err(), "{at} bytes");
    }
    let file = encrypted(&vec![0; 2 * CHUNK], &recipients).await.unwrap();
    let refusal = key.open(&file[..file.len() - CHUNK - 16]).await.unwrap_err();
    assert!(refusal.spares_other_snapshots(), "{refusal}");
}

#[tokio::test]
#[ignore = "make long-tests: needs age, which Go builds"]
async fn an_identity_file_opens_or_names_its_fault_without_the_key() {
    let age = age(VERSIONS[1]);
    let [key, older] = [KINDS[0], KINDS[1]].map(|kind| Key::new(&age, kind));
    let file = encrypted(b"secret", std::slice::from_ref(&key.recipient))
        .await
        .unwrap();
    let [text, older] = [&key, &older].map(|key| std::fs::read_to_string(key.file()).unwrap());
    for typed in [
        text.replace('\n', "\r\n"),
        text.trim().into(),
        format!("{older}\n{text}"),
    ] {
        std::fs::write(key.file(), typed).unwrap();
        assert_eq!(key.open(&file).await.unwrap(), b"secret");
    }
    for typed in [text.replace("\nAGE", "\n  AGE"), key.recipient.clone()] {
        std::fs::write(key.file(), typed).unwrap();
        let refusal = key.open(&file).await.unwrap_err().to_string();
        assert!(
            refusal.contains("on line ") && !refusal.contains("AGE-SECRET"),
            "{refusal}"
        );
    }
}

#[tokio::test]
#[ignore = "make long-tests: needs age, which Go builds"]
async fn classic_and_post_quantum_recipients_are_refused_together() {
    let age = age(VERSIONS[1]);
    let recipients = [KINDS[0], KINDS[1]].map(|kind| Key::new(&age, kind).recipient);
    let refusal = encrypted(b"secret", &recipients).await.unwrap_err();
    assert!(refusal.to_string().contains(MIXED_RECIPIENTS), "{refusal}");
}
