//! The office's admin port. On the commission's server, it also speaks for the exchange.

use super::Machine;
use tamga_web::admin::{Metrics, MonitoredService};
use tamga_workflows::support::concurrent::lock;

impl MonitoredService for Machine {
    fn check_readiness(&self) -> Result<(), &'static str> {
        if self.services.count_stopped() > 0 {
            return Err("service-stopped");
        }
        if lock(&self.outage).is_some() { Err("exchange-unreachable") } else { Ok(()) }
    }

    fn render_metrics(&self) -> String {
        let metrics = Metrics::new();
        let stopped = self.services.count_stopped() as u64;
        metrics.set_gauge("tamga_office_stopped_services", "Services that were started, and do not run.", stopped);
        let is_reachable = lock(&self.outage).is_none();
        metrics.set_gauge("tamga_office_exchange_reachable", "1 if files can be exchanged.", is_reachable.into());
        metrics.render()
    }
}
