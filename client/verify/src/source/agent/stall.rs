//! Ends an HTTP exchange when too little moves, by the rule of [`tamga_net::credit_progress`].
//!
//! This sits below TLS and compression, where a server cannot hide a drip inside one read.

use std::time::{Duration, Instant};
use tamga_net::credit_progress;
use ureq::Timeout;
use ureq::unversioned::transport::{Buffers, ConnectionDetails, Connector, NextTimeout, Transport};

/// Makes each connection fail once its response has been quiet for this long.
#[derive(Debug)]
pub(super) struct StallConnector(pub(super) Duration);

impl<In: Transport> Connector<In> for StallConnector {
    type Out = StallTransport<In>;

    fn connect(&self, _: &ConnectionDetails<'_>, chained: Option<In>) -> Result<Option<Self::Out>, ureq::Error> {
        Ok(chained.map(|inner| StallTransport { inner, quiet_max: self.0, quiet_since: Instant::now() }))
    }
}

/// A connection whose clock starts when a request has been sent, and stands still while the response arrives.
#[derive(Debug)]
pub(super) struct StallTransport<T> {
    inner: T,
    quiet_max: Duration,
    quiet_since: Instant,
}

impl<T: Transport> Transport for StallTransport<T> {
    fn buffers(&mut self) -> &mut dyn Buffers {
        self.inner.buffers()
    }

    fn transmit_output(&mut self, amount: usize, timeout: NextTimeout) -> Result<(), ureq::Error> {
        self.inner.transmit_output(amount, timeout)?;
        self.quiet_since = Instant::now();
        Ok(())
    }

    fn await_input(&mut self, timeout: NextTimeout) -> Result<bool, ureq::Error> {
        let left = self.quiet_max.saturating_sub(self.quiet_since.elapsed());
        if left.is_zero() {
            return Err(ureq::Error::Timeout(Timeout::PerRead));
        }
        let before = self.inner.buffers().input().len();
        let has_input = self.inner.await_input(NextTimeout { per_read: Some(left.into()), ..timeout })?;
        let bytes = self.inner.buffers().input().len().saturating_sub(before);
        self.quiet_since = credit_progress(self.quiet_since, bytes as u64, Instant::now());
        Ok(has_input)
    }

    fn is_open(&mut self) -> bool {
        self.inner.is_open()
    }

    fn is_tls(&self) -> bool {
        self.inner.is_tls()
    }
}
