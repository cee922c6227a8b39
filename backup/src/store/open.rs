//! From a URL and settings to an open store.

use std::io::Cursor;
use std::path::Path as FilePath;
use std::sync::Arc;
use std::time::Duration;

use muster_api::Reason;
use object_store::aws::{AmazonS3Builder, AmazonS3ConfigKey};
use object_store::azure::{AzureConfigKey, MicrosoftAzureBuilder};
use object_store::client::{HttpClient, HttpConnector};
use object_store::gcp::{GoogleCloudStorageBuilder, GoogleConfigKey};
use object_store::local::LocalFileSystem;
use object_store::prefix::PrefixStore;
use object_store::{ClientOptions, ObjectStore, ObjectStoreScheme, RetryConfig};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use rustls::{ClientConfig, RootCertStore};
use url::Url;

use super::SnapshotStore;
use crate::age::IDENTITY;
use crate::cli::StoreArguments;
use crate::error::BackupError;

/// The setting with further authorities.
const AUTHORITIES: &str = "ca.crt";
/// The ends of settings by which whoever may write them could have this program read other Secrets, and send them away. They are
/// those of `object_store`'s own names: a setting has several, in either case.
const ELSEWHERE: [&str; 10] = [
    "_file",
    "_uri",
    "_sts",
    "_authority_host",
    "_metadata_endpoint",
    "_msi_endpoint",
    "_token_service_url",
    "_service_account",
    "_application_credentials",
    "_use_azure_cli",
];
/// Time for a connection to a store.
const CONNECT: Duration = Duration::from_secs(10);

/// A setting of a store: its name as an environment variable, and its value.
type StoreSetting = (String, String);

/// Makes the same client for each store. `ClientOptions` has no way to trust authorities that are compiled in.
#[derive(Debug)]
struct StoreConnector(reqwest::Client);

impl HttpConnector for StoreConnector {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(self.0.clone()))
    }
}

impl SnapshotStore {
    /// Opens a store. Nobody is asked yet. A request fails after twice `patience` without an answer.
    ///
    /// # Errors
    /// The URL or a setting cannot work.
    pub(crate) fn open(arguments: &StoreArguments, patience: Duration) -> Result<Self, BackupError> {
        let url = &arguments.url;
        let invalid = |error: &dyn std::fmt::Display| BackupError::setting(format!("invalid store {url}: {error}"));
        let (scheme, prefix) = ObjectStoreScheme::parse(url).map_err(|error| invalid(&error))?;
        let mut folder = None;
        let settings = settings(arguments.settings.as_deref())?;
        let retry = RetryConfig {
            retry_timeout: patience,
            ..RetryConfig::default()
        };
        // The three builders have the same methods, and no trait for them.
        macro_rules! cloud {
            ($builder:ident, $key:ident) => {{
                let mut builder = $builder::from_env();
                for (name, value) in &settings {
                    match name.to_ascii_lowercase().parse::<$key>() {
                        Ok(key) if ELSEWHERE.iter().any(|end| key.as_ref().ends_with(end)) => {
                            return Err(leads_elsewhere(name));
                        }
                        Ok(key) => builder = builder.with_config(key, value),
                        Err(_) => tracing::warn!("ignoring {name}: not a valid setting for store {url}"),
                    }
                }
                let connector = StoreConnector(client(arguments.settings.as_deref(), patience)?);
                let builder = builder
                    .with_url(url.as_str())
                    .with_retry(retry)
                    .with_http_connector(connector);
                Arc::new(builder.build().map_err(|error| invalid(&error))?) as Arc<dyn ObjectStore>
            }};
        }
        let objects = match scheme {
            ObjectStoreScheme::AmazonS3 => cloud!(AmazonS3Builder, AmazonS3ConfigKey),
            ObjectStoreScheme::GoogleCloudStorage => cloud!(GoogleCloudStorageBuilder, GoogleConfigKey),
            ObjectStoreScheme::MicrosoftAzure => cloud!(MicrosoftAzureBuilder, AzureConfigKey),
            ObjectStoreScheme::Local => {
                folder = Some(folder_of(url)?);
                Arc::new(LocalFileSystem::new().with_fsync(true))
            }
            _ => return Err(invalid(&"the URL must start with s3://, gs://, az:// or file:///")),
        };
        Ok(Self {
            objects: Arc::new(PrefixStore::new(objects, prefix)),
            folder,
        })
    }
}

fn leads_elsewhere(name: &str) -> BackupError {
    BackupError::setting(format!(
        "the setting {name} redirects credentials to or from another file or address, which only the pod's environment may do: remove it from the Secret"
    ))
}

fn folder_of(url: &Url) -> Result<std::path::PathBuf, BackupError> {
    url.to_file_path()
        .map_err(|()| BackupError::setting(format!("store {url} is not a local path")))
}

/// Reads the settings from their folder, which is a mounted Secret: names that begin with a dot are the kubelet's.
fn settings(folder: Option<&FilePath>) -> Result<Vec<StoreSetting>, BackupError> {
    let Some(folder) = folder else { return Ok(vec![]) };
    let read = || {
        let mut settings = vec![];
        for file in std::fs::read_dir(folder)? {
            let file = file?;
            let name = file.file_name().to_string_lossy().into_owned();
            if name.starts_with('.') || [AUTHORITIES, IDENTITY].contains(&name.as_str()) {
                continue;
            }
            // Editors and `echo` end a file with a line break, which is in no setting.
            let value = std::fs::read_to_string(file.path())?;
            settings.push((name, value.trim_end().to_owned()));
        }
        std::io::Result::Ok(settings)
    };
    read().map_err(|error| BackupError::setting(format!("cannot read the settings in {}: {error}", folder.display())))
}

/// A client that trusts the public authorities, which are compiled in because the image has none, and those of the settings.
fn client(settings: Option<&FilePath>, patience: Duration) -> Result<reqwest::Client, BackupError> {
    let mut roots = RootCertStore {
        roots: webpki_roots::TLS_SERVER_ROOTS.to_vec(),
    };
    if let Some(file) = settings
        .map(|folder| folder.join(AUTHORITIES))
        .filter(|file| file.exists())
    {
        let unreadable = |error: &dyn std::fmt::Display| {
            BackupError::setting(format!(
                "cannot read the CA certificates in {}: {error}",
                file.display()
            ))
        };
        let text = std::fs::read(&file).map_err(|error| unreadable(&error))?;
        for authority in CertificateDer::pem_reader_iter(Cursor::new(text)) {
            let authority = authority.map_err(|error| unreadable(&error))?;
            roots.add(authority).map_err(|error| unreadable(&error))?;
        }
    }
    let tls = ClientConfig::builder()
        .with_root_certificates(roots)
        .with_no_client_auth();
    let client = reqwest::Client::builder()
        .tls_backend_preconfigured(tls)
        .user_agent(concat!("muster-backup/", env!("CARGO_PKG_VERSION")))
        .connect_timeout(CONNECT.min(patience))
        .read_timeout(patience);
    client.build().map_err(|error| {
        BackupError::new(
            Reason::InvalidBackup,
            format!("cannot create the store client: {error}"),
        )
    })
}
