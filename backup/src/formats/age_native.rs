//! Decrypts small age files within this process, for both kinds of key that `age-keygen` makes (c2sp.org/age). A day has thousands
//! of segments, and starting `age` for each costs more than the rest of a restore.
//!
//! This is only a shortcut, and it authenticates all that it returns. For any other key or file it returns nothing, and the program
//! then decrypts the file or names the fault.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use curve25519_dalek::MontgomeryPoint;
use hpke::aead::ChaCha20Poly1305;
use hpke::kdf::HkdfSha256;
use hpke::kem::XWing;
use hpke::{Deserializable, Kem, OpModeR};
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, Nonce, UnboundKey};
use ring::{hkdf, hmac};

const VERSION: &str = "age-encryption.org/v1";
const BECH32: &[u8] = b"QPZRY9X8GF2TVDW0S3JN54KHCE6MUA7L";
/// Bytes of a full chunk of the payload, with its tag.
const CHUNK: usize = (64 << 10) + 16;

/// A private key.
pub(super) enum Identity {
    X25519 {
        secret: [u8; 32],
        public: [u8; 32],
    },
    /// ML-KEM-768 with X25519, which is the default of `age-keygen`.
    PostQuantum(Box<<XWing as Kem>::PrivateKey>),
}

impl Identity {
    /// Reads a line of an identity file.
    pub(super) fn parse(line: &str) -> Option<Self> {
        if let Some(digits) = line.strip_prefix("AGE-SECRET-KEY-PQ-1") {
            let key = Deserializable::from_bytes(&decode_secret(digits)?).ok()?;
            return Some(Self::PostQuantum(Box::new(key)));
        }
        let secret = decode_secret(line.strip_prefix("AGE-SECRET-KEY-1")?)?;
        let public = MontgomeryPoint::mul_base_clamped(secret).0;
        Some(Self::X25519 { secret, public })
    }

    /// The file key in the two lines of a stanza, if it is for this identity.
    fn open_stanza(&self, head: &str, body: &str) -> Option<[u8; 16]> {
        let (kind, share) = head.strip_prefix("-> ")?.split_once(' ')?;
        let share = STANDARD_NO_PAD.decode(share).ok()?;
        let mut body = STANDARD_NO_PAD.decode(body).ok()?;
        match (self, kind) {
            (Self::X25519 { secret, public }, "X25519") => {
                let share = share.try_into().ok()?;
                let shared = MontgomeryPoint(share).mul_clamped(*secret);
                if shared == MontgomeryPoint([0; 32]) {
                    return None;
                }
                let salt = [share, *public];
                let key = cipher(&shared.0, salt.as_flattened(), b"age-encryption.org/v1/X25519")?;
                let opened = key.open_in_place(Nonce::assume_unique_for_key([0; 12]), Aad::empty(), &mut body);
                (&*opened.ok()?).try_into().ok()
            }
            (Self::PostQuantum(key), "mlkem768x25519") => {
                let share = Deserializable::from_bytes(&share).ok()?;
                let label = b"age-encryption.org/mlkem768x25519";
                let open = hpke::single_shot_open::<ChaCha20Poly1305, HkdfSha256, XWing>;
                open(&OpModeR::Base, key, &share, label, &body, b"")
                    .ok()?
                    .try_into()
                    .ok()
            }
            _ => None,
        }
    }

    /// The plain text of a file, if it is intact and for this identity.
    pub(super) fn decrypt(&self, file: &[u8]) -> Option<Vec<u8>> {
        let end = file.windows(5).position(|it| it == b"\n--- ")? + 4;
        let (header, rest) = file.split_at(end);
        let (mac, rest) = rest[1..].split_at_checked(43)?;
        let (nonce, payload) = rest.strip_prefix(b"\n")?.split_at_checked(16)?;
        let lines: Vec<_> = str::from_utf8(header).ok()?.split('\n').collect();
        let mut stanzas = lines.strip_prefix(&[VERSION])?.windows(2);
        let file_key = stanzas.find_map(|it| self.open_stanza(it[0], it[1]))?;
        let mac_key = hmac::Key::new(hmac::HMAC_SHA256, &derive(&file_key, b"", b"header")?);
        hmac::verify(&mac_key, header, &STANDARD_NO_PAD.decode(mac).ok()?).ok()?;
        open_payload(&cipher(&file_key, nonce, b"payload")?, payload)
    }
}

/// Decodes the Bech32 digits of a key. The checksum is not checked, as a mistyped key opens nothing.
fn decode_secret(digits: &str) -> Option<[u8; 32]> {
    if digits.len() != 58 {
        return None;
    }
    let (mut secret, mut pending, mut bits) = (Vec::new(), 0, 0);
    for digit in digits.bytes().take(52) {
        pending = (pending << 5 | BECH32.iter().position(|it| *it == digit)?) & 0xfff;
        bits += 5;
        if bits >= 8 {
            bits -= 8;
            secret.push((pending >> bits) as u8);
        }
    }
    secret.try_into().ok()
}

/// A chunk's nonce has its number and whether it is the last, so a truncated or reordered payload fails.
fn open_payload(key: &LessSafeKey, payload: &[u8]) -> Option<Vec<u8>> {
    let last = payload.len().checked_sub(1)? / CHUNK;
    let mut plain = Vec::with_capacity(payload.len());
    for (number, chunk) in payload.chunks(CHUNK).enumerate() {
        let mut nonce = [0; 12];
        nonce[3..11].copy_from_slice(&(number as u64).to_be_bytes());
        nonce[11] = (number == last).into();
        let start = plain.len();
        plain.extend_from_slice(chunk);
        let opened = key.open_in_place(Nonce::assume_unique_for_key(nonce), Aad::empty(), &mut plain[start..]);
        let length = opened.ok().filter(|it| !it.is_empty())?.len();
        plain.truncate(start + length);
    }
    Some(plain)
}

fn derive(secret: &[u8], salt: &[u8], label: &[u8]) -> Option<[u8; 32]> {
    let (extracted, mut key) = (hkdf::Salt::new(hkdf::HKDF_SHA256, salt).extract(secret), [0; 32]);
    extracted
        .expand(&[label], hkdf::HKDF_SHA256)
        .ok()?
        .fill(&mut key)
        .ok()?;
    Some(key)
}

fn cipher(secret: &[u8], salt: &[u8], label: &[u8]) -> Option<LessSafeKey> {
    let key = UnboundKey::new(&CHACHA20_POLY1305, &derive(secret, salt, label)?);
    key.ok().map(LessSafeKey::new)
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;
    use std::process::Command;

    use super::*;

    /// The options of `age-keygen` for each kind of key.
    const KINDS: [&str; 2] = ["-pq=true", "-pq=false"];

    fn run(command: &mut Command) -> Vec<u8> {
        let output = command.output().unwrap();
        assert!(output.status.success(), "{output:?}");
        output.stdout
    }

    fn age() -> PathBuf {
        let path = run(&mut Command::new(concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/../hack/age.sh"
        )));
        String::from_utf8(path).unwrap().trim().into()
    }

    /// An identity, and its recipient.
    fn key(kind: &str) -> (Identity, String) {
        let text = run(Command::new(age().with_file_name("age-keygen")).arg(kind));
        let text = String::from_utf8(text).unwrap();
        let recipient = text.lines().find_map(|line| line.strip_prefix("# public key: "));
        (
            text.lines().find_map(Identity::parse).unwrap(),
            recipient.unwrap().into(),
        )
    }

    fn encrypt(plain: &[u8], recipients: [&str; 2]) -> Vec<u8> {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, plain).unwrap();
        run(Command::new(age())
            .args(recipients.map(|it| ["-r", it]).as_flattened())
            .arg(file.path()))
    }

    #[test]
    #[ignore = "make long-tests: needs age, which Go builds"]
    fn each_recipient_opens_what_age_has_encrypted_and_nobody_else() {
        for kind in KINDS {
            let [(one, first), (two, second), (stranger, _)] = [key(kind), key(kind), key(kind)];
            for length in [1, CHUNK - 17, CHUNK - 16, CHUNK - 15, 3 * (CHUNK - 16)] {
                let plain: Vec<_> = (0..length).map(|at| (at % 251) as u8).collect();
                let file = encrypt(&plain, [&first, &second]);
                assert!(one.decrypt(&file).as_ref() == Some(&plain), "{length}");
                assert!(two.decrypt(&file) == Some(plain), "{length}");
                assert!(stranger.decrypt(&file).is_none(), "{length}");
            }
        }
    }

    #[test]
    #[ignore = "make long-tests: needs age, which Go builds"]
    fn a_changed_or_truncated_file_gives_nothing() {
        for kind in KINDS {
            let [(identity, own), (_, other)] = [key(kind), key(kind)];
            let file = encrypt(b"secret", [&own, &other]);
            for at in 0..file.len() {
                let mut changed = file.clone();
                changed[at] ^= 1;
                assert_eq!(identity.decrypt(&changed), None, "byte {at}");
                assert_eq!(identity.decrypt(&file[..at]), None, "{at} bytes");
            }
            let file = encrypt(&vec![0; 2 * (CHUNK - 16)], [&own, &other]);
            assert!(identity.decrypt(&file[..file.len() - CHUNK]).is_none());
        }
    }
}
