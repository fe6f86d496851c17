//! Generates clients for Java and TypeScript from a node's OpenAPI document, and has them call every route.
//!
//! The two programs in `tests/generated-clients` read a list of calls, and print one result for each: the parsed
//! `model` beside the JSON that was `received`, the `bytes` of any other response, a stream's first `event`, or an
//! `error`. The generated code is not changed.

use crate::prelude::*;
use crate::routes::{Call, Samples};
use base64::Engine as _;
use std::fs;
use tempfile::TempDir;

/// How long it may take to fetch the generator and compile its output.
const BUILD_WITHIN: Duration = Duration::from_secs(900);

/// The two compiled clients.
pub(crate) struct GeneratedClients {
    folder: TempDir,
    samples: Samples,
}

impl GeneratedClients {
    /// Builds both clients from the document of node 1, whose ledger must have had [`day::pass`].
    pub(crate) async fn build(rehearsal: &Rehearsal) -> Self {
        let samples = Samples::file(rehearsal).await;
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path();
        fs::write(path.join("openapi.json"), found(rehearsal.public(1), "/api/openapi.json").await.body).unwrap();
        // The Java client is built exactly as in the guide, and the TypeScript one by the same generator.
        let pom = fs::read_to_string(repository_path("client/verify/examples/java/pom.xml")).unwrap();
        let version = pom.split("maven-plugin</artifactId>").nth(1).unwrap().split(['>', '<']).nth(2).unwrap();
        fs::write(path.join("pom.xml"), &pom).unwrap();
        fs::create_dir(path.join("src")).unwrap();
        for name in ["src/CallRoutes.java", "call-routes.ts", "package.json", "package-lock.json", "tsconfig.json"] {
            let source = repository_path("tests/generated-clients").join(name.trim_start_matches("src/"));
            fs::copy(source, path.join(name)).unwrap();
        }
        let generator = format!("org.openapitools:openapi-generator-cli:{version}");
        for (program, line) in [
            ("mvn", "--batch-mode --quiet compile".to_owned()),
            ("mvn", format!("--batch-mode --quiet dependency:copy -Dartifact={generator} -DoutputDirectory=.")),
            (
                "java",
                format!(
                    "-jar openapi-generator-cli-{version}.jar generate -i openapi.json -g typescript-fetch -o client"
                ),
            ),
            ("npm", "ci --no-audit --no-fund".to_owned()),
            ("npm", "exec --no -- tsc".to_owned()),
        ] {
            Program::new(program).line(&line).in_folder(path).within(BUILD_WITHIN).check().await;
        }
        Self { folder, samples }
    }

    /// Has both clients call every route of this node, and checks what they make of the responses.
    pub(crate) async fn call_every_route(&self, rehearsal: &Rehearsal, node: u32) {
        self.samples.wait_until_served(rehearsal, node).await;
        let mut faults = Vec::new();
        for (program, line) in
            [("java", "-cp target/classes:target/dependency/* CallRoutes"), ("node", "out/call-routes.js")]
        {
            let calls = self.samples.list_calls(rehearsal, node).await;
            let input = Value::from_iter(calls.iter().map(describe_call)).to_string();
            let client = Program::new(program).line(line).arg(rehearsal.url(node)).in_folder(self.folder.path());
            let results = client.input(&input).run().await.ended_with(0).json();
            assert_eq!(results.as_array().unwrap().len(), calls.len());
            for (call, result) in calls.iter().zip(results.as_array().unwrap()) {
                let found = check_result(call, result, rehearsal.public(node)).await;
                faults.extend(found.into_iter().map(|fault| format!("{program}, {}: {fault}", call.target)));
            }
        }
        assert!(faults.is_empty(), "{faults:#?}");
    }
}

fn describe_call(call: &Call) -> Value {
    let (schema, body) = call.body.clone().unzip();
    let name = schema.map(|schema| schema[..1].to_lowercase() + &schema[1..]);
    json!({ "operation": call.operation, "arguments": call.arguments, "body": body, "body_name": name })
}

/// Returns what is wrong with a client's result.
async fn check_result(call: &Call, result: &Value, node: SocketAddr) -> Vec<String> {
    let mut faults = Vec::new();
    if let Some(received) = result["received"].as_str() {
        find_losses(&serde_json::from_str(received).unwrap(), &result["model"], "", &mut faults);
    } else if let Some(bytes) = result["bytes"].as_str() {
        let bytes = BASE64.decode(bytes).unwrap();
        let answer = call.send(node, "identity").await;
        // Anything else may have changed since the client's request.
        let is_fixed = answer.header("cache-control").is_some_and(|caching| caching.contains("max-age"));
        if bytes.is_empty() || (is_fixed && !call.target.starts_with("/checkpoints/") && bytes != answer.body) {
            faults.push("other bytes".to_owned());
        }
    } else if !call.is_stream || !result["event"].as_str().is_some_and(|event| event.starts_with("data: {")) {
        faults.push(result.to_string());
    }
    faults
}

/// Lists the values in `received` that the client's `model` lacks or has changed.
fn find_losses(received: &Value, model: &Value, place: &str, losses: &mut Vec<String>) {
    // TypeScript's fields are in camel case.
    let simplify = |name: &str| name.replace(['_', '-'], "").to_lowercase();
    // Both languages write a time in their own way.
    let to_seconds = |text: &str| text.get(..19).filter(|_| text.ends_with('Z')).map(str::to_owned);
    match (received, model) {
        (Value::Null, _) => {}
        (Value::Object(fields), Value::Object(parsed)) => {
            for (name, value) in fields {
                let similar =
                    || parsed.iter().find(|(other, _)| simplify(other) == simplify(name)).map(|(_, value)| value);
                let parsed = parsed.get(name).or_else(similar).unwrap_or(&Value::Null);
                find_losses(value, parsed, &format!("{place}.{name}"), losses);
            }
        }
        (Value::Array(items), Value::Array(parsed)) if items.len() == parsed.len() => {
            items.iter().zip(parsed).for_each(|(item, parsed)| find_losses(item, parsed, place, losses));
        }
        (Value::String(one), Value::String(other))
            if to_seconds(one).is_some_and(|one| Some(one) == to_seconds(other)) => {}
        (Value::Number(one), Value::Number(other)) if one.as_f64() == other.as_f64() => {}
        _ if received == model => {}
        _ => losses.push(format!("{place} is {model}, not {received}")),
    }
}
