// Command tessera follows a node with Tessera's client. It is run by tests/tests/standard_clients.rs.
//
//	tessera URL POLICY_FILE SAVED_CHECKPOINT
//
// It verifies the latest checkpoint, its consistency with the saved one, and the inclusion of every new entry.
package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"net/url"
	"os"
	"strings"

	formats "github.com/transparency-dev/formats/log"
	"github.com/transparency-dev/merkle/proof"
	"github.com/transparency-dev/merkle/rfc6962"
	"github.com/transparency-dev/tessera/api/layout"
	"github.com/transparency-dev/tessera/client"
	"golang.org/x/mod/sumdb/note"

	"filippo.io/torchwood"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// readLogKey returns the policy's log key. Tessera's client takes only one.
func readLogKey(policy string) note.Verifier {
	var keys []string
	for line := range strings.Lines(policy) {
		if key, found := strings.CutPrefix(strings.TrimSpace(line), "log "); found {
			keys = append(keys, key)
		}
	}
	if len(keys) != 1 {
		log.Fatalf("the policy has %d log keys", len(keys))
	}
	return must(note.NewVerifier(keys[0]))
}

// requireQuorum adds the organisations' quorum to Tessera's own check, which only covers the log key.
func requireQuorum(fetch client.CheckpointFetcherFunc, policy torchwood.Policy) client.ConsensusCheckpointFunc {
	return func(ctx context.Context, key note.Verifier, origin string) (*formats.Checkpoint, []byte, *note.Note, error) {
		checkpoint, signed, opened, err := client.FetchCheckpoint(ctx, fetch, key, origin)
		if err != nil {
			return nil, nil, nil, err
		}
		if _, _, err := torchwood.VerifyCheckpoint(signed, policy); err != nil {
			return nil, nil, nil, fmt.Errorf("the checkpoint does not satisfy the policy: %w", err)
		}
		return checkpoint, signed, opened, nil
	}
}

func main() {
	ctx := context.Background()
	fetcher := must(client.NewHTTPFetcher(must(url.Parse(os.Args[1])), nil))
	policy := must(os.ReadFile(os.Args[2]))
	key := readLogKey(string(policy))
	consensus := requireQuorum(fetcher.ReadCheckpoint, must(torchwood.ParsePolicy(policy)))

	saved, err := os.ReadFile(os.Args[3])
	if !errors.Is(err, fs.ErrNotExist) {
		check(err)
	}
	tracker := must(client.NewLogStateTracker(ctx, fetcher.ReadTile, saved, key, key.Name(), consensus))
	from := uint64(0)
	if saved != nil {
		from = tracker.Latest().Size
	}
	_, _, signed, err := tracker.Update(ctx)
	check(err)

	latest := tracker.Latest()
	proofs := must(client.NewProofBuilder(ctx, latest.Size, fetcher.ReadTile))
	hasher := rfc6962.DefaultHasher
	for bundle := range layout.Range(from, latest.Size-from, latest.Size) {
		entries := must(client.GetEntryBundle(ctx, fetcher.ReadEntryBundle, bundle.Index, latest.Size)).Entries
		for place := bundle.First; place < bundle.First+bundle.N; place++ {
			index := bundle.Index*layout.EntryBundleWidth + uint64(place)
			path := must(proofs.InclusionProof(ctx, index))
			check(proof.VerifyInclusion(hasher, index, latest.Size, hasher.HashLeaf(entries[place]), path, latest.Hash))
		}
	}
	check(os.WriteFile(os.Args[3], signed, 0o644))
	fmt.Printf("verified %d new entries; the log has %d\n", latest.Size-from, latest.Size)
}
