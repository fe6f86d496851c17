//! Reads Linux's POSIX.1e access control lists (ACLs).

use std::path::Path;

/// Returns whether the file's ACL grants access to other users, or `None` if it has no ACL. `owner` is the uid of the
/// file's owner.
pub(super) fn grants_others(path: &Path, owner: u32) -> Option<bool> {
    Some(acl_grants_others(&access_list(path)?, rustix::process::geteuid().as_raw(), owner))
}

/// The maximum size of a file's access control list (ACL), in bytes. A longer list is assumed to give other users
/// access.
const LIST_BYTES_MAX: usize = 4_096;

/// Returns the file's raw Linux ACL, or `None` if it has none or the file system does not support ACLs.
fn access_list(path: &Path) -> Option<Vec<u8>> {
    let mut bytes = vec![0; LIST_BYTES_MAX];
    match rustix::fs::getxattr(path, "system.posix_acl_access", bytes.as_mut_slice()) {
        Ok(length) => {
            bytes.truncate(length);
            Some(bytes)
        }
        // The ACL is too long to check. Return an invalid one, which counts as granting access.
        Err(rustix::io::Errno::RANGE) => Some(Vec::new()),
        Err(_) => None,
    }
}

/// The version number at the start of an access control list (ACL), as a little-endian `u32`. Each entry after it has a
/// `u16` tag, `u16` permissions and a `u32` id.
const LIST_VERSION: [u8; 4] = 2_u32.to_le_bytes();
const OWNER: u16 = 0x01;
const USER: u16 = 0x02;
const MASK: u16 = 0x10;

/// Returns whether the ACL grants access to anyone but the file's owner, root and this process's user. A malformed ACL
/// counts as granting access.
fn acl_grants_others(list: &[u8], own_user: u32, owner: u32) -> bool {
    let Some((LIST_VERSION, entries)) = list.split_first_chunk::<4>().map(|(version, rest)| (*version, rest)) else {
        return true;
    };
    let (entries, []) = entries.as_chunks::<8>() else { return true };
    entries.iter().any(|[tag0, tag1, permissions, _, id @ ..]| {
        let known = match u16::from_le_bytes([*tag0, *tag1]) {
            OWNER | MASK => true,
            USER => [own_user, owner, 0].contains(&u32::from_le_bytes(*id)),
            _ => false,
        };
        !known && *permissions != 0
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const ROOT_GROUP: u16 = 0x04;
    const OTHER: u16 = 0x20;

    fn list(entries: &[(u16, u16, u32)]) -> Vec<u8> {
        let mut bytes = LIST_VERSION.to_vec();
        for (tag, permissions, id) in entries {
            bytes.extend(tag.to_le_bytes());
            bytes.extend(permissions.to_le_bytes());
            bytes.extend(id.to_le_bytes());
        }
        bytes
    }

    #[test]
    fn acl_that_names_only_the_service_user_is_private() {
        let nobody = u32::MAX;
        let credential = |user| {
            list(&[(OWNER, 4, nobody), (USER, 4, user), (ROOT_GROUP, 0, nobody), (MASK, 4, nobody), (OTHER, 0, nobody)])
        };
        assert!(!acl_grants_others(&credential(990), 990, 0));
        assert!(acl_grants_others(&credential(991), 990, 0), "another user");
        let group = list(&[(OWNER, 4, nobody), (ROOT_GROUP, 4, nobody), (OTHER, 0, nobody)]);
        assert!(acl_grants_others(&group, 990, 0));
        let all = list(&[(OWNER, 4, nobody), (ROOT_GROUP, 0, nobody), (OTHER, 4, nobody)]);
        assert!(acl_grants_others(&all, 990, 0));
        for cut in [0, 3, 11, 13] {
            assert!(acl_grants_others(&credential(990)[..cut], 990, 0), "cut at {cut}");
        }
    }
}
