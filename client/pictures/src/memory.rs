//! Limits the memory that all pictures in a process take together.
//!
//! A small file can hold a huge picture. So each step works out from the file's header how many bytes it will allocate,
//! and reserves them first.

use crate::{DAMAGED, PictureError};
use std::sync::{Condvar, Mutex, PoisonError};
use tamga_ledger::documents::DocumentError;

/// The limit that nodes enforce too.
const PIXELS_MAX: u64 = 64 << 20;

static RESERVED_BYTES: Mutex<u64> = Mutex::new(0);
static RELEASED: Condvar = Condvar::new();

/// The most memory that pictures may take, including their files.
#[derive(Clone, Copy)]
pub(crate) struct MemoryLimit(u64);

impl MemoryLimit {
    /// The limit for files that the program's own user chooses. The program stays below 400 MiB.
    pub(crate) const LOCAL: Self = Self(320 << 20);
    /// The limit for files that others send to a server. The server stays below 200 MiB.
    pub(crate) const UPLOAD: Self = Self(112 << 20);

    pub(crate) const fn allows(self, bytes: u64) -> bool {
        bytes <= self.0
    }

    /// Waits until other pictures leave enough memory. A thread must not hold two reservations.
    pub(crate) fn reserve(self, bytes: u64) -> Result<Reservation, PictureError> {
        if !self.allows(bytes) {
            return Err(PictureError::TooMuchMemory);
        }
        let reserved = RESERVED_BYTES.lock().unwrap_or_else(PoisonError::into_inner);
        let reserved = RELEASED.wait_while(reserved, |reserved| !self.allows(*reserved + bytes));
        *reserved.unwrap_or_else(PoisonError::into_inner) += bytes;
        Ok(Reservation(bytes))
    }
}

/// Memory that is set aside for one picture. Keep it for as long as the pixels are in memory.
pub(crate) struct Reservation(u64);

impl Drop for Reservation {
    fn drop(&mut self) {
        *RESERVED_BYTES.lock().unwrap_or_else(PoisonError::into_inner) -= self.0;
        RELEASED.notify_all();
    }
}

/// Returns the number of pixels in an image, unless nodes would refuse it.
pub(crate) fn count_pixels((width, height): (u32, u32)) -> Result<u64, PictureError> {
    match u64::from(width) * u64::from(height) {
        0 => Err(DAMAGED),
        pixels @ 1..=PIXELS_MAX => Ok(pixels),
        _ => Err(DocumentError::TooManyPixels.into()),
    }
}
