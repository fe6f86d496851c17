import module java.base;
import org.openapitools.client.ApiClient;
import org.openapitools.client.ApiException;
import org.openapitools.client.api.DefaultApi;

/// Prints the entries of one kind, each once it is proven to be in a cosigned checkpoint.
///
/// Usage: `Follow URL POLICY_FILE KIND [--follow]`
void main(String[] arguments) throws Exception {
    var client = new ApiClient();
    client.updateBaseUri(arguments[0]);
    var api = new DefaultApi(client);
    var policy = new Policy(Files.readAllLines(Path.of(arguments[1])));
    var isFollowing = List.of(arguments).contains("--follow");
    var checkpoint = policy.verify(api.getCheckpointNote());
    var next = 0L;
    while (isFollowing || next < checkpoint.size()) {
        try {
            if (next >= checkpoint.size()) {
                Thread.sleep(Duration.ofSeconds(1));
                checkpoint = advance(api, checkpoint, policy.verify(api.getCheckpointNote()));
                continue;
            }
            var page = api.getEntries(next, arguments[2], null, 200L, null, null);
            for (var entry : page.getItems()) {
                var leaf = entry.getLeaf();
                if (leaf < next || leaf >= checkpoint.size()) {
                    continue;
                }
                var raw = Base64.getDecoder().decode(entry.getRaw());
                var proof = api.getInclusionProof(leaf, checkpoint.size());
                Proofs.checkInclusion(checkpoint, leaf, raw, proof.getSha256().getPath());
                IO.println("verified entry %d, of %d bytes".formatted(leaf, raw.length));
                next = leaf + 1;
            }
            next = Math.max(next, Math.min(page.getNext(), checkpoint.size()));
        } catch (ApiException outage) {
            if (!isFollowing) {
                throw outage;
            }
            System.err.println("trying again: " + outage.getMessage());
            Thread.sleep(Duration.ofSeconds(5));
        }
    }
}

/// Returns the larger of two checkpoints. A newer one must extend the known one.
Policy.Checkpoint advance(DefaultApi api, Policy.Checkpoint known, Policy.Checkpoint latest) throws ApiException {
    if (latest.size() < known.size() || latest.equals(known)) {
        return known;
    }
    Proofs.checkConsistency(known, latest, api.getConsistencyProof(known.size(), latest.size()).getSha256().getPath());
    return latest;
}
