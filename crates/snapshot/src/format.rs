//! File formats, recognised by their first bytes, and their decoders.

use std::io::{self, Read};

/// Bytes that are needed to recognise a format: the header of a tar archive.
pub(crate) const HEAD: u64 = 512;
/// The largest window of a decoder is 2^27 bytes, which is that of zstd's highest level and twice that of `xz -9`.
const WINDOW_LOG: u32 = 27;

/// A format that may be, or contain, an etcd database.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Format {
    Database,
    Compressed(Compression),
    Tar,
    Zip,
    Age,
}

/// A compression format.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Compression {
    Gzip,
    Zlib,
    Zstd,
    Xz,
    Bzip2,
    Lz4,
}

impl Format {
    /// Recognises the format of a file that begins with `head`.
    pub(crate) fn of(head: &[u8]) -> Option<Self> {
        Some(match head {
            _ if muster_bolt::has_magic(head) => Self::Database,
            // Before the others: a tar archive begins with a file name, which may look like anything.
            _ if head.get(257..262) == Some(b"ustar") => Self::Tar,
            [0x1f, 0x8b, ..] => Self::Compressed(Compression::Gzip),
            [0x78, 0x01 | 0x5e | 0x9c | 0xda, ..] => Self::Compressed(Compression::Zlib),
            // The second is a skippable frame, with which `pzstd` begins.
            [0x28, 0xb5, 0x2f, 0xfd, ..] | [0x50..=0x5f, 0x2a, 0x4d, 0x18, ..] => Self::Compressed(Compression::Zstd),
            [0xfd, b'7', b'z', b'X', b'Z', 0, ..] => Self::Compressed(Compression::Xz),
            [b'B', b'Z', b'h', b'1'..=b'9', ..] => Self::Compressed(Compression::Bzip2),
            [0x04, 0x22, 0x4d, 0x18, ..] => Self::Compressed(Compression::Lz4),
            [b'P', b'K', 3, 4, ..] => Self::Zip,
            _ if head.starts_with(b"age-encryption.org/") || head.starts_with(b"-----BEGIN AGE ") => Self::Age,
            _ => return None,
        })
    }
}

impl Compression {
    /// Wraps `input` in a decoder. Concatenated streams, as parallel compressors write them, are read as one.
    pub(crate) fn decoder<'a>(self, input: impl Read + 'a) -> io::Result<Box<dyn Read + 'a>> {
        Ok(match self {
            Self::Gzip => Box::new(flate2::read::MultiGzDecoder::new(input)),
            Self::Zlib => Box::new(flate2::read::ZlibDecoder::new(input)),
            Self::Zstd => {
                let mut decoder = zstd::Decoder::new(input)?;
                decoder.window_log_max(WINDOW_LOG)?;
                Box::new(decoder)
            }
            Self::Xz => {
                let stream =
                    liblzma::stream::Stream::new_stream_decoder(1 << WINDOW_LOG, liblzma::stream::CONCATENATED)?;
                Box::new(liblzma::read::XzDecoder::new_stream(input, stream))
            }
            Self::Bzip2 => Box::new(bzip2::read::MultiBzDecoder::new(input)),
            Self::Lz4 => Box::new(lz4_flex::frame::FrameDecoder::new(input)),
        })
    }
}
