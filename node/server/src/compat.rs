//! Auto traits that earlier versions had, and that a lock without poisoning removes.

use std::panic::{RefUnwindSafe, UnwindSafe};

use crate::tls::ReloadableCertificate;
use crate::{Gate, Pass};

impl UnwindSafe for Gate {}
impl RefUnwindSafe for Gate {}
impl UnwindSafe for Pass {}
impl RefUnwindSafe for Pass {}
impl UnwindSafe for ReloadableCertificate {}
impl RefUnwindSafe for ReloadableCertificate {}
