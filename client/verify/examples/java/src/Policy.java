import module java.base;

/// A trust policy (C2SP tlog-policy), as `tamga checkpoint --policy` writes it.
record Policy(List<String> lines) {
    /// The size of the log, and its SHA-256 root in hexadecimal.
    record Checkpoint(long size, String root) {}

    /// Returns the checkpoint in a signed note, if the log and a quorum of the organisations have signed it.
    Checkpoint verify(String note) throws GeneralSecurityException {
        var end = note.lastIndexOf("\n\n");
        var text = note.substring(0, end + 1);
        var signatures = note.substring(end + 2).lines().toList();
        var fields = text.split("\n");
        var satisfied = new HashSet<String>();
        var hasLog = false;
        var hasQuorum = false;
        for (var line : lines) {
            var words = line.trim().split("\\s+");
            switch (words[0]) {
                case "log" -> hasLog |= words[1].startsWith(fields[0] + "+") && isSigned(text, signatures, words[1]);
                case "witness" -> {
                    if (isSigned(text, signatures, words[2])) {
                        satisfied.add(words[1]);
                    }
                }
                case "group" -> {
                    var members = List.of(words).subList(3, words.length);
                    var needed = switch (words[2]) {
                        case "any" -> 1;
                        case "all" -> members.size();
                        default -> Integer.parseInt(words[2]);
                    };
                    if (members.stream().filter(satisfied::contains).count() >= needed) {
                        satisfied.add(words[1]);
                    }
                }
                case "quorum" -> hasQuorum = satisfied.contains(words[1]);
                default -> {}
            }
        }
        if (!hasLog) {
            throw new SignatureException("the checkpoint lacks the log's signature");
        }
        // Every node has the log's key, so that signature alone proves nothing.
        if (!hasQuorum) {
            throw new SignatureException("the checkpoint lacks the organisations' quorum");
        }
        return new Checkpoint(Long.parseLong(fields[1]), HexFormat.of().formatHex(decode(fields[2])));
    }

    /// Returns whether one of the lines is this key's signature (C2SP signed-note and tlog-cosignature).
    private static boolean isSigned(String text, List<String> lines, String verifierKey)
            throws GeneralSecurityException {
        var hex = HexFormat.of();
        var parts = verifierKey.split("\\+", 3);
        var key = decode(parts[2]);
        var encoded = new X509EncodedKeySpec(hex.parseHex("302a300506032b6570032100" + hex.formatHex(key, 1, 33)));
        var isCosigner = key[0] == 4;
        var prefix = "— " + parts[0] + " ";
        for (var line : lines) {
            var bytes = line.startsWith(prefix) ? decode(line.substring(prefix.length())) : new byte[0];
            if (bytes.length != (isCosigner ? 76 : 68) || !hex.formatHex(bytes, 0, 4).equals(parts[1])) {
                continue;
            }
            var header = isCosigner ? "cosignature/v1\ntime " + ByteBuffer.wrap(bytes).getLong(4) + "\n" : "";
            var verifier = java.security.Signature.getInstance("Ed25519");
            verifier.initVerify(KeyFactory.getInstance("Ed25519").generatePublic(encoded));
            verifier.update((header + text).getBytes(StandardCharsets.UTF_8));
            if (verifier.verify(bytes, bytes.length - 64, 64)) {
                return true;
            }
        }
        return false;
    }

    private static byte[] decode(String base64) {
        return Base64.getDecoder().decode(base64);
    }
}
