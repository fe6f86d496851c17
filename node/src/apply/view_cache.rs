//! Caches the published view in `data_dir/index/`, so that startup need not recompute it.
//!
//! Everything in the index is derived from the ledger, so a problem with it only slows startup and never stops the
//! node. A damaged index is deleted and recreated. While it cannot be written (on a full disk, say), the node runs
//! without it.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use tamga_ledger::tree::{TreeHead, TreeSize};
use tamga_platform::blocking::BlockingExt as _;
use tamga_platform::disk::Disk;
use tamga_store::Store;
use tokio::time::sleep;

use crate::shared::ledger::Ledger;
use crate::shared::settings::{CoreDeps, Index};
use crate::view::{MemViews, SledViews, View, ViewStore, ViewStoreError, caught};

/// The pause after each write of a view. Without it, the cache would take about a megabyte per second on election day,
/// and a fifth of the CPU time for each protocol. A node that is killed during a pause recomputes the view at startup.
const PAUSE: Duration = Duration::from_secs(10);

/// Opens the cache of published figures, recreating it if it is damaged. Falls back to memory if it cannot be opened on
/// disk.
pub(crate) async fn open_index(index: Index, deps: &CoreDeps, data_dir: &Path) -> Arc<dyn ViewStore> {
    match open_with(index, deps, data_dir, SledViews::open_or_renew).await {
        Ok(views) => views,
        Err(error) => {
            tracing::warn!(%error, "the index is kept in memory only");
            Arc::new(MemViews::default())
        }
    }
}

async fn open_with(
    index: Index,
    deps: &CoreDeps,
    data_dir: &Path,
    open: fn(Arc<dyn Disk>, &Path) -> Result<SledViews, ViewStoreError>,
) -> Result<Arc<dyn ViewStore>, ViewStoreError> {
    if index == Index::Memory {
        return Ok(Arc::new(MemViews::default()));
    }
    let disk = Arc::clone(&deps.disk);
    let folder = data_dir.join("index");
    Ok(Arc::new(deps.blocking.run(move || open(disk, &folder)).await?))
}

/// Loads the cached public figures, if they match the ledger's tree head at `size`.
pub(crate) async fn load_view(
    deps: &CoreDeps,
    views: &Arc<dyn ViewStore>,
    store: &Arc<Store>,
    size: TreeSize,
) -> Option<Arc<View>> {
    let views = Arc::clone(views);
    let store = Arc::clone(store);
    let loaded = deps.blocking.run(move || {
        // A size beyond the end of the ledger is reported later, when the checkpoint is verified.
        let Ok(roots) = store.roots_at(size) else { return Ok(None) };
        let head = TreeHead { size, roots };
        caught(Path::new("index"), || views.load(&head))
    });
    loaded.await.unwrap_or_else(|error| {
        tracing::warn!(%error, "the index has no published view; recomputing it");
        None
    })
}

/// Writes published views to the view database until the node stops. If several views are published during a write or
/// the pause after it, only the latest one is written. Likewise, only the latest view is written at shutdown.
///
/// `opened` is the database that was opened at startup, or `None` if this task is restarting after a failure. In that
/// case the database is recreated, because its files may have caused the failure.
pub(crate) async fn keep_index(ledger: Arc<Ledger>, opened: Option<Arc<dyn ViewStore>>) -> Result<(), String> {
    let views = match opened {
        Some(views) => views,
        None => {
            open_with(ledger.context.tuning.index, &ledger.context.deps, &ledger.context.data_dir, SledViews::renew)
                .await
                .map_err(|error| error.to_string())?
        }
    };
    let mut published = ledger.published.subscribe();
    loop {
        let view = published.borrow_and_update().as_ref().map(|published| Arc::clone(&published.view));
        if let Some(view) = view {
            let views = Arc::clone(&views);
            ledger.context.deps.blocking.run(move || views.put(&view)).await.map_err(|error| {
                metrics::counter!("tamga_index_failures_total").increment(1);
                error.to_string()
            })?;
            tokio::select! {
                () = sleep(PAUSE) => {}
                () = ledger.context.stopped() => {}
            }
        }
        tokio::select! {
            changed = published.changed() => if changed.is_err() { return Ok(()) },
            () = ledger.context.stopped() => if !published.has_changed().unwrap_or(false) { return Ok(()) },
        }
    }
}
