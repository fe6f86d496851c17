//! A least-recently-used cache whose limit is a number of bytes.

use std::hash::Hash;

use lru::LruCache;

/// Holds values up to a total size, and evicts the least recently used ones beyond that.
#[derive(Debug)]
pub(super) struct SizedCache<K: Hash + Eq, V> {
    /// Each value with its size in bytes.
    entries: LruCache<K, (V, usize)>,
    bytes: usize,
    bytes_max: usize,
}

impl<K: Hash + Eq, V> SizedCache<K, V> {
    pub(super) fn new(bytes_max: usize) -> Self {
        Self { entries: LruCache::unbounded(), bytes: 0, bytes_max }
    }

    pub(super) fn get(&mut self, key: &K) -> Option<&V> {
        self.entries.get(key).map(|(value, _)| value)
    }

    pub(super) fn remove(&mut self, key: &K) {
        self.bytes -= self.entries.pop(key).map_or(0, |(_, bytes)| bytes);
    }

    /// Adds or replaces a value that takes `bytes` of memory.
    pub(super) fn insert(&mut self, key: K, value: V, bytes: usize) {
        self.bytes += bytes;
        self.bytes -= self.entries.put(key, (value, bytes)).map_or(0, |(_, replaced)| replaced);
        while self.bytes > self.bytes_max
            && let Some((_, (_, evicted))) = self.entries.pop_lru()
        {
            self.bytes -= evicted;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn least_recently_used_values_are_evicted_at_the_byte_limit() {
        let mut cache = SizedCache::new(1_000);
        for key in (0..100).chain([99, 99]) {
            cache.insert(key, (), 250);
            assert!(cache.get(&0).is_some());
        }
        let kept: Vec<u32> = (0..100).filter(|key| cache.get(key).is_some()).collect();
        assert_eq!((kept, cache.bytes), (vec![0, 97, 98, 99], 1_000));
        cache.remove(&98);
        cache.remove(&98);
        assert_eq!((cache.get(&98).is_some(), cache.bytes), (false, 750));
    }
}
