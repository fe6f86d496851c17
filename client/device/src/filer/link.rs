//! Calls the nodes from blocking code.

use crate::{DeviceClient, DeviceError, SubmitOutcome};
use tamga_ledger::submission::Submission;
use tokio::runtime::{Handle, Runtime};
use tokio::task::JoinSet;

/// A client, with the runtime that its connections belong to.
pub(super) enum NodeLink {
    Own(DeviceClient, Runtime),
    Shared(DeviceClient, Handle),
}

impl NodeLink {
    pub(super) const fn client(&self) -> &DeviceClient {
        match self {
            Self::Own(client, _) | Self::Shared(client, _) => client,
        }
    }

    pub(super) fn block_on<T>(&self, call: impl Future<Output = T>) -> T {
        match self {
            Self::Own(_, runtime) => runtime.block_on(call),
            Self::Shared(_, runtime) => runtime.block_on(call),
        }
    }

    /// Submits all records at once, and returns a verdict or a refusal for each, in their order.
    pub(super) fn submit(&self, records: &[Submission]) -> Result<Vec<SubmitOutcome>, DeviceError> {
        let client = self.client();
        self.block_on(async {
            if let [record] = records {
                return Ok(vec![client.submit_for_verdict(record).await?.outcome]);
            }
            let stream = client.stream(0);
            let mut tasks = JoinSet::new();
            for (index, record) in records.iter().cloned().enumerate() {
                let stream = stream.clone();
                tasks.spawn(async move { (index, stream.submit(&record).await) });
            }
            let mut answers = tasks.join_all().await;
            answers.sort_by_key(|(index, _)| *index);
            let mut outcomes = Vec::new();
            for ((_, answer), record) in answers.into_iter().zip(records) {
                outcomes.push(match answer {
                    Ok(answer) if answer.outcome.judged().is_some() => answer.outcome,
                    _ => client.submit_for_verdict(record).await?.outcome,
                });
            }
            Ok(outcomes)
        })
    }
}
