//! Words advice for the way in which this process's cluster was installed.

use std::sync::{PoisonError, RwLock};

use muster_api::Reason;
use muster_api::reasons::cure::{Cure, Installer, Setting};

pub(crate) mod one_line;
#[cfg(test)]
mod tests;

/// Process-wide, because errors give advice from `Display`, which takes no argument.
static INSTALLER: RwLock<Installer> = RwLock::new(Installer::Operator);

/// The installer, as the StatefulSet last showed it.
pub(crate) fn installer() -> Installer {
    *INSTALLER.read().unwrap_or_else(PoisonError::into_inner)
}

pub(crate) fn set_installer(installer: Installer) {
    *INSTALLER.write().unwrap_or_else(PoisonError::into_inner) = installer;
}

/// The name by which this cluster's user knows a setting.
pub(crate) fn name_of(setting: Setting) -> &'static str {
    setting.name(installer())
}

/// The cure for a wait of the core that only the installer can end.
pub(crate) fn cure_for(reason: Reason) -> Option<Cure> {
    match reason {
        Reason::AuthenticationUnsettled => Some(Cure::CorrectPassword),
        Reason::BirthRecordMissing => Some(Cure::WriteBirthRecord),
        Reason::WaitingForSnapshot => Some(Cure::SendSnapshot),
        _ => None,
    }
}
