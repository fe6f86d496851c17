//! Runs Tessera's client, and the manual's example on torchwood.

use crate::prelude::*;
use tamga_ledger::note::SignedNote;

/// Each program's name and source folder. Both take a URL, a policy file and a file for their last checkpoint.
const PROGRAMS: [(&str, &str); 2] =
    [("torchwood", "client/verify/examples/go"), ("tessera", "tests/checker/go/tessera")];
/// How long a build may take with an empty cache.
pub(super) const BUILD_WITHIN: Duration = Duration::from_secs(900);

/// The built programs, in a folder with their policy.
pub(super) struct GoClients {
    folder: PathBuf,
}

impl GoClients {
    /// Builds the programs, and has `tamga checkpoint` write their policy.
    pub(super) async fn build(rehearsal: &Rehearsal) -> Self {
        let folder = rehearsal.folder().join("go-clients");
        std::fs::create_dir(&folder).unwrap();
        for (name, source) in PROGRAMS {
            let build = Program::new("go").args(["build", "-buildvcs=false", tools::GO_FLAGS, "-o"]);
            build.arg(folder.join(name)).in_folder(repository_path(source)).within(BUILD_WITHIN).check().await;
        }
        let policy = folder.join("policy.txt");
        rehearsal.tamga(&["checkpoint", &rehearsal.url(1), "--policy", policy.to_str().unwrap()]).await.ended_with(0);
        Self { folder }
    }

    async fn run(&self, name: &str, url: &str, saved: &str) -> ProgramOutput {
        Program::new(self.folder.join(name)).args([url, "policy.txt", saved]).in_folder(&self.folder).run().await
    }

    /// Checks that both programs follow a node to at least `size`, from the checkpoint that they last saw there.
    pub(super) async fn follow(&self, rehearsal: &Rehearsal, node: u32, size: u64) {
        for (name, _) in PROGRAMS {
            let ran = self.run(name, &rehearsal.url(node), &format!("{name}-{node}")).await.ended_with(0);
            let reached: u64 = ran.out.split_whitespace().last().unwrap().parse().unwrap();
            assert!(reached >= size && !ran.out.contains(" 0 new"), "{ran:?}");
        }
    }

    /// Checks that both programs, and ours, reject a true checkpoint that has only the shared key's signature.
    pub(super) async fn check_shared_signature_is_not_enough(&self, rehearsal: &Rehearsal, key: &VerifierKey) {
        let mut note: SignedNote = rehearsal.checkpoint(1).await.unwrap().note().clone();
        note.retain(|line| line.claims(key));
        assert_eq!(note.signatures().len(), 1);
        let text = note.to_string();
        assert!(rehearsal.world.trust.verify_checkpoint(text.as_bytes()).is_err());
        let (address, _server) =
            http::serve(Router::new().route("/checkpoint", axum::routing::get(async move || text))).await;
        for (name, _) in PROGRAMS {
            let ran = self.run(name, &format!("http://{address}"), "unused").await.ended_with(1);
            assert!(ran.err.contains("does not satisfy the policy"), "{ran:?}");
        }
    }
}
