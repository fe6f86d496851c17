// Command follow verifies a Tamga ledger with torchwood, and with none of Tamga's code.
//
//	follow URL POLICY_FILE [SAVED_CHECKPOINT]
//
// `tamga checkpoint --policy` writes the policy. With SAVED_CHECKPOINT, each run continues from the one before.
package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"os"

	"filippo.io/torchwood"
	"golang.org/x/mod/sumdb/tlog"
)

func main() {
	if len(os.Args) < 3 || len(os.Args) > 4 {
		log.Fatal("usage: follow URL POLICY_FILE [SAVED_CHECKPOINT]")
	}
	saved := ""
	if len(os.Args) == 4 {
		saved = os.Args[3]
	}
	if err := follow(context.Background(), os.Args[1], os.Args[2], saved); err != nil {
		log.Fatal(err)
	}
}

func follow(ctx context.Context, url, policyFile, savedFile string) error {
	text, err := os.ReadFile(policyFile)
	if err != nil {
		return err
	}
	// The policy requires the organisations' quorum. The log key alone proves nothing, because every node has it.
	policy, err := torchwood.ParsePolicy(text)
	if err != nil {
		return err
	}
	tiles, err := torchwood.NewTileFetcher(url)
	if err != nil {
		return err
	}
	signed, err := tiles.ReadEndpoint(ctx, "checkpoint")
	if err != nil {
		return err
	}
	latest, _, err := torchwood.VerifyCheckpoint(signed, policy)
	if err != nil {
		return fmt.Errorf("the checkpoint does not satisfy the policy: %w", err)
	}
	earlier, err := loadTree(savedFile)
	if err != nil {
		return err
	}
	if earlier.N > 0 {
		if err := checkExtends(ctx, tiles, latest.Tree, earlier); err != nil {
			return fmt.Errorf("the checkpoint does not extend the saved one: %w", err)
		}
	}

	client, err := torchwood.NewClient(tiles)
	if err != nil {
		return err
	}
	count := 0
	// The client yields an entry only after proving that it is in the checkpoint's tree.
	for range client.AllEntries(ctx, latest.Tree, earlier.N) {
		count++
	}
	if err := client.Err(); err != nil {
		return err
	}
	fmt.Printf("verified %d new entries; the log has %d\n", count, latest.N)
	if savedFile == "" {
		return nil
	}
	return os.WriteFile(savedFile, []byte(latest.String()), 0o644)
}

// loadTree returns the tree that an earlier run verified, or an empty one.
func loadTree(file string) (tlog.Tree, error) {
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return tlog.Tree{}, nil
	} else if err != nil {
		return tlog.Tree{}, err
	}
	checkpoint, err := torchwood.ParseCheckpoint(string(text))
	return checkpoint.Tree, err
}

func checkExtends(ctx context.Context, tiles torchwood.TileReader, latest, earlier tlog.Tree) error {
	proof, err := tlog.ProveTree(latest.N, earlier.N, torchwood.TileHashReaderWithContext(ctx, latest, tiles))
	if err != nil {
		return err
	}
	return tlog.CheckTree(proof, latest.N, latest.Hash, earlier.N, earlier.Hash)
}
