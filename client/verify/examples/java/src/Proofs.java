import module java.base;

/// Verifies the Merkle proofs of RFC 9162, section 2.1. Hashes are in hexadecimal, as in the API.
final class Proofs {
    /// The roots that a path leads to: with only its left siblings, and with all of them.
    private record Roots(String left, String whole) {}

    static void checkInclusion(Policy.Checkpoint checkpoint, long leaf, byte[] entry, List<String> path) {
        var roots = climb(leaf, checkpoint.size() - 1, hash("00" + HexFormat.of().formatHex(entry)), path);
        require(leaf < checkpoint.size() && roots.whole().equals(checkpoint.root()), "the entry is not in the log");
    }

    static void checkConsistency(Policy.Checkpoint earlier, Policy.Checkpoint later, List<String> proof) {
        // The path starts at the largest complete subtree that ends the earlier tree. If that is the whole tree, the
        // proof leaves its root out.
        var path = new ArrayList<>(proof);
        var start = Long.bitCount(earlier.size()) == 1 ? earlier.root() : path.removeFirst();
        var height = Long.numberOfTrailingZeros(earlier.size());
        var roots = climb((earlier.size() - 1) >> height, (later.size() - 1) >> height, start, path);
        require(roots.equals(new Roots(earlier.root(), later.root())), "the log has been rewritten");
    }

    /// Hashes the node at `index` up to the root. `last` is the index of the last node on its level.
    private static Roots climb(long index, long last, String start, List<String> path) {
        var left = start;
        var whole = start;
        for (var sibling : path) {
            require(last > 0 && sibling.length() == 64 && start.length() == 64, "the proof is malformed");
            if (index % 2 == 1 || index == last) {
                left = hash("01" + sibling + left);
                whole = hash("01" + sibling + whole);
                while (index % 2 == 0 && index > 0) {
                    index /= 2;
                    last /= 2;
                }
            } else {
                whole = hash("01" + whole + sibling);
            }
            index /= 2;
            last /= 2;
        }
        require(last == 0, "the proof is too short");
        return new Roots(left, whole);
    }

    private static String hash(String hex) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(HexFormat.of().parseHex(hex)));
        } catch (NoSuchAlgorithmException impossible) {
            throw new AssertionError(impossible);
        }
    }

    private static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new SecurityException(otherwise);
        }
    }
}
