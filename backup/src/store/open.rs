//! Opens a store from its URL and settings.

use std::sync::Arc;
use std::time::Duration;

use object_store::aws::{AmazonS3Builder, AmazonS3ConfigKey, Checksum};
use object_store::azure::{AzureConfigKey, MicrosoftAzureBuilder};
use object_store::gcp::{GoogleCloudStorageBuilder, GoogleConfigKey};
use object_store::local::LocalFileSystem;
use object_store::prefix::PrefixStore;
use object_store::{ClientConfigKey, ObjectStore, ObjectStoreScheme, RetryConfig};

use super::client::StoreConnector;
use super::settings::StoreSettings;
use super::{SnapshotStore, endpoint};
use crate::cli::StoreArguments;
use crate::error::BackupError;

/// The values of `AWS_CHECKSUM_ALGORITHM` that turn checksums off.
const NO_CHECKSUM: [&str; 4] = ["none", "disabled", "off", "false"];
/// The keys that each store's Secret usually has.
const S3_KEYS: &str = "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY";
const GCS_KEYS: &str = "GOOGLE_SERVICE_ACCOUNT_KEY";
const AZURE_KEYS: &str = "AZURE_STORAGE_ACCOUNT_NAME and AZURE_STORAGE_ACCOUNT_KEY";

impl SnapshotStore {
    /// Opens a store, without sending a request. A request fails after twice `patience` without a response.
    ///
    /// # Errors
    /// The URL or a setting is invalid.
    pub(crate) fn open(arguments: &StoreArguments, patience: Duration) -> Result<Self, BackupError> {
        let (url, secret) = (&arguments.url, arguments.settings.as_deref());
        let invalid = |error: &dyn std::fmt::Display| BackupError::setting(format!("invalid store {url}: {error}"));
        let (scheme, prefix) = ObjectStoreScheme::parse(url).map_err(|error| invalid(&error))?;
        let below_prefix = |objects: object_store::Result<Box<dyn ObjectStore>>| {
            let objects = PrefixStore::new(objects.map_err(|error| invalid(&error))?, prefix.clone());
            Ok::<Arc<dyn ObjectStore>, BackupError>(Arc::new(objects))
        };
        // The three builders have the same methods, and no trait for them.
        macro_rules! cloud {
            ($builder:expr, $key:ident, $wanted:expr, $credentials:expr, $adjust:expr) => {{
                let mut settings = StoreSettings::read::<$key>($wanted, secret, $credentials)?;
                let connector = StoreConnector::new(&mut settings, secret, patience)?;
                let adjusted = $adjust(&mut settings)?;
                let builder = $builder
                    .with_url(url.as_str())
                    .with_retry(retry(patience))
                    .with_config($key::Client(ClientConfigKey::AllowHttp), "false")
                    .with_http_connector(connector);
                let rest = settings.rest::<$key>();
                let builder = rest.fold(builder, |builder, (key, it)| builder.with_config(key, &it.value));
                (builder, adjusted)
            }};
        }
        let unchanged = |_: &mut StoreSettings| Ok::<_, BackupError>(());
        let (mut folder, mut without_checksums) = (None, None);
        let objects = match scheme {
            ObjectStoreScheme::AmazonS3 => {
                // Objects are deleted one at a time anyway, and not every store has the request for many.
                let builder = AmazonS3Builder::new().with_disable_bulk_delete(true);
                let wanted = |name: &str| name.starts_with("AWS_");
                let (mut builder, chosen) =
                    cloud!(builder, AmazonS3ConfigKey, wanted, S3_KEYS, |it| adjust_s3(it, url));
                if !chosen {
                    without_checksums = Some(below_prefix(builder.clone().build().map(boxed))?);
                    // A bucket with Object Lock rejects writes without a checksum.
                    builder = builder.with_checksum_algorithm(Checksum::SHA256);
                }
                builder.build().map(boxed)
            }
            ObjectStoreScheme::GoogleCloudStorage => {
                let wanted = |name: &str| name.starts_with("GOOGLE_") || name == "SERVICE_ACCOUNT";
                let builder = GoogleCloudStorageBuilder::new();
                let (builder, ()) = cloud!(builder, GoogleConfigKey, wanted, GCS_KEYS, unchanged);
                builder.build().map(boxed)
            }
            ObjectStoreScheme::MicrosoftAzure => {
                let wanted = |name: &str| name.starts_with("AZURE_") || name == "IDENTITY_ENDPOINT";
                let builder = MicrosoftAzureBuilder::new();
                let (builder, ()) = cloud!(builder, AzureConfigKey, wanted, AZURE_KEYS, unchanged);
                builder.build().map(boxed)
            }
            ObjectStoreScheme::Local => {
                folder = Some(url.to_file_path().map_err(|()| invalid(&"it is not a local path"))?);
                Ok(boxed(LocalFileSystem::new()))
            }
            _ => return Err(invalid(&"the URL must start with s3://, gs://, az:// or file:///")),
        };
        Ok(Self {
            objects: below_prefix(objects)?,
            without_checksums,
            rejects_checksums: Arc::default(),
            folder,
        })
    }

    /// The same store without checksums in its requests; none if it sends none, or the settings ask for them.
    pub(crate) fn without_checksums(&self) -> Option<Self> {
        Some(Self {
            objects: self.without_checksums.clone()?,
            without_checksums: None,
            rejects_checksums: Arc::default(),
            folder: None,
        })
    }
}

fn boxed(objects: impl ObjectStore) -> Box<dyn ObjectStore> {
    Box::new(objects)
}

fn retry(patience: Duration) -> RetryConfig {
    RetryConfig {
        retry_timeout: patience,
        ..RetryConfig::default()
    }
}

/// Prepares the settings of S3 for its builder. True if they choose a checksum, or none.
fn adjust_s3(settings: &mut StoreSettings, url: &url::Url) -> Result<bool, BackupError> {
    if let Some(bucket) = url.host_str().filter(|_| url.scheme() != "https") {
        endpoint::add_bucket(settings, bucket)?;
    }
    let key = AmazonS3ConfigKey::Checksum;
    let Some(checksum) = settings.get(key.as_ref()) else {
        return Ok(false);
    };
    if NO_CHECKSUM.contains(&checksum.value.to_ascii_lowercase().as_str()) {
        settings.take(key.as_ref());
    } else if checksum.value.parse::<Checksum>().is_err() {
        return Err(checksum.invalid("must be sha256, crc64nvme or none"));
    }
    Ok(true)
}
