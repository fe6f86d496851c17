//! openraft's log storage over the write-ahead log.

use std::fmt::Debug;
use std::io;
use std::ops::{Bound, Range, RangeBounds, RangeInclusive};
use std::sync::Arc;

use bytes::Bytes;
use futures::{Stream, stream};
use openraft::storage::{IOFlushed, RaftLogStorage};
use openraft::{LogState, OptionalSend, RaftLogReader};
use tamga_platform::planted;

use super::{
    Entry, EntryPayload, LogId, TypeConfig, Vote, entry_from_wal, entry_to_wal, position_from_raft, position_to_raft,
    vote_from_raft, vote_to_raft,
};
use crate::application::Observer;
use crate::error::Fatal;
use crate::types::EntryKind;
use crate::wal::Wal;

/// Maximum number of bytes of entries in one append request. A larger entry travels alone. Each request is acknowledged
/// by itself, so a lost connection costs little, and a follower on a slow line applies entries as they come.
const APPEND_BYTES_MAX: usize = 64 * 1024;
/// Maximum number of bytes read from the Raft log at once to apply entries.
const READ_BYTES_MAX: usize = 4 * 1024 * 1024;
/// The largest payload that may wait in memory to be applied.
const PREFETCHED_BYTES_MAX: usize = 8 * 1024;

/// The log storage that openraft uses. It is cheap to clone, and a clone serves as the log reader.
#[derive(Debug, Clone)]
pub(crate) struct LogStore {
    wal: Wal,
    observer: Option<Arc<dyn Observer>>,
}

impl LogStore {
    pub(crate) fn new(wal: Wal, observer: Option<Arc<dyn Observer>>) -> Self {
        Self { wal, observer }
    }

    async fn read(&self, range: Range<u64>, bytes_max: usize) -> io::Result<Vec<Entry>> {
        let entries = self.wal.read(range, bytes_max).await.map_err(io::Error::other)?;
        entries.into_iter().map(entry_from_wal).collect::<Result<_, _>>().map_err(io::Error::other)
    }
}

fn drop_large_payload(entry: &mut Entry) {
    if let EntryPayload::Normal(payload) = &mut entry.payload
        && payload.0.len() > PREFETCHED_BYTES_MAX
    {
        payload.0 = Bytes::new();
    }
}

/// Reads a payload that [`LogStore::entries_stream`] left in the log. Call it only for an entry that is committed and
/// not yet applied, because such an entry is neither truncated nor purged.
pub(super) async fn restore_payload(wal: &Wal, entry: &mut Entry) -> Result<(), Fatal> {
    let position = position_from_raft(entry.log_id);
    if let EntryPayload::Normal(payload) = &mut entry.payload
        && payload.0.is_empty()
    {
        let stored = wal.read(position.index..position.index.saturating_add(1), usize::MAX).await?.pop();
        let stored = stored.filter(|stored| stored.position == position);
        payload.0 = stored.ok_or_else(|| Fatal::new(format!("the log lacks the committed entry {position}")))?.payload;
    }
    Ok(())
}

fn plain<R: RangeBounds<u64>>(range: &R) -> Range<u64> {
    let start = match range.start_bound() {
        Bound::Included(start) => *start,
        Bound::Excluded(before) => before.saturating_add(1),
        Bound::Unbounded => 0,
    };
    let end = match range.end_bound() {
        Bound::Included(last) => last.saturating_add(1),
        Bound::Excluded(end) => *end,
        Bound::Unbounded => u64::MAX,
    };
    start..end
}

impl RaftLogReader<TypeConfig> for LogStore {
    async fn try_get_log_entries<R: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: R,
    ) -> io::Result<Vec<Entry>> {
        self.read(plain(&range), usize::MAX).await
    }

    /// Reads entries beginning at index `start`. Returns an empty list if that entry has been purged, because openraft
    /// would mistake the first remaining entry for entry `start`. The trait forbids an empty list, but an error would
    /// stop the node, and the pinned version only logs a warning and tries again.
    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> io::Result<Vec<Entry>> {
        let bytes_max = if planted::is("transfer-has-deadline") { READ_BYTES_MAX } else { APPEND_BYTES_MAX };
        let entries = self.read(start..end, bytes_max).await?;
        Ok(if entries.first().is_some_and(|first| first.log_id.index == start) { entries } else { Vec::new() })
    }

    /// Reads entries for the state machine, and leaves their large payloads in the log. openraft collects this stream,
    /// and reads more than a thousand entries ahead whatever their size.
    async fn entries_stream<R>(&mut self, range: R) -> impl Stream<Item = io::Result<Entry>> + OptionalSend
    where
        R: RangeBounds<u64> + Clone + Debug + OptionalSend,
    {
        let store = self.clone();
        let read = stream::unfold(Some(plain(&range)), move |rest| {
            let store = store.clone();
            async move {
                let rest = rest.filter(|rest| !rest.is_empty())?;
                let mut chunk = store.read(rest.clone(), READ_BYTES_MAX).await;
                chunk.iter_mut().flatten().for_each(drop_large_payload);
                let next = match &chunk {
                    Ok(entries) => entries.last().map(|last| last.log_id.index + 1..rest.end),
                    Err(_) => None,
                };
                Some((
                    chunk.map_or_else(|error| vec![Err(error)], |entries| entries.into_iter().map(Ok).collect()),
                    next,
                ))
            }
        });
        Box::pin(futures::StreamExt::flat_map(read, stream::iter))
    }

    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        Ok(self.wal.with_view(|view| view.vote).map(vote_to_raft))
    }

    async fn get_key_log_ids(&mut self, range: RangeInclusive<LogId>) -> io::Result<Vec<LogId>> {
        let keys =
            self.wal.with_view(|view| view.key_positions(range.start().index..range.end().index.saturating_add(1)));
        Ok(keys.into_iter().map(position_to_raft).collect())
    }
}

impl RaftLogStorage<TypeConfig> for LogStore {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<TypeConfig>> {
        let (purged, last) = self.wal.with_view(|view| (view.purged, view.last()));
        Ok(LogState { last_purged_log_id: purged.map(position_to_raft), last_log_id: last.map(position_to_raft) })
    }

    async fn get_log_reader(&mut self) -> Self::LogReader {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        self.wal.save_vote(vote_from_raft(vote)).await.map_err(io::Error::other)
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> io::Result<()> {
        self.wal.save_committed(committed.map(position_from_raft)).map_err(io::Error::other)
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogId>> {
        Ok(self.wal.with_view(|view| view.committed).map(position_to_raft))
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<TypeConfig>) -> io::Result<()>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let entries: Vec<_> = entries.into_iter().map(entry_to_wal).collect();
        let seen = self.observer.as_ref().map(|observer| (observer, entries.clone()));
        let done = Box::new(|result: Result<(), _>| callback.io_completed(result.map_err(io::Error::other)));
        self.wal.append(entries, done).await.map_err(io::Error::other)?;
        if let Some((observer, entries)) = seen {
            let payloads = entries.iter().filter(|entry| entry.kind == EntryKind::Normal);
            payloads.for_each(|entry| observer.appended(entry.position, &entry.payload));
        }
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> io::Result<()> {
        self.wal.truncate(last.map(|last| last.index)).map_err(io::Error::other)
    }

    async fn purge(&mut self, upto: LogId) -> io::Result<()> {
        self.wal.purge(position_from_raft(upto)).await.map_err(io::Error::other)
    }
}
