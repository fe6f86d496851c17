//! A valid request for every route of the node's OpenAPI document. The routes come from the document, so a new one is
//! tested without a change here, unless it has a new kind of parameter.

use crate::documents::publish_act;
use crate::prelude::*;
use base64::Engine as _;
use tamga_ledger::documents::{Document, Secrecy};
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::ids::Nonce;
use tamga_ledger::inquiry::Inquiry;
use tamga_ledger::record::SignedRecord;

/// One request, in the terms of the OpenAPI document.
#[derive(Debug, Clone)]
pub(crate) struct Call {
    pub(crate) operation: String,
    /// The parameters by name.
    pub(crate) arguments: BTreeMap<String, Value>,
    /// The name of the JSON body's schema, and the body.
    pub(crate) body: Option<(String, Value)>,
    /// The path with its query.
    pub(crate) target: String,
    /// Whether the response never ends.
    pub(crate) is_stream: bool,
}

impl Call {
    pub(crate) async fn send(&self, address: SocketAddr, encoding: &str) -> Answer {
        let mut headers = vec![("Accept-Encoding", encoding)];
        headers.extend(self.body.is_some().then_some(("Content-Type", "application/json")));
        let (method, body) = self.body.as_ref().map_or(("GET", String::new()), |(_, body)| ("POST", body.to_string()));
        http::send(address, (method, &self.target), &headers, body.as_bytes(), GENEROUS).await.unwrap()
    }
}

/// The records that some routes need, beyond those of [`day::pass`].
pub(crate) struct Samples {
    document: Digest,
    protocol: SignedRecord,
}

impl Samples {
    /// Registers a piece of equipment, and files an act with its scan. Node 1 must be running.
    pub(crate) async fn file(rehearsal: &Rehearsal) -> Self {
        day::enter_printer(rehearsal).await;
        let document = Document::from_file(&jpeg("act")).unwrap();
        let act = publish_act(rehearsal, &document).await;
        rehearsal.client(1).upload_document(act, &document, Secrecy::Public).await.unwrap();
        let page = found(rehearsal.public(1), "/api/v1/entries?kind=protocol&limit=1").await.json();
        let entry = Entry::from_bytes(&BASE64.decode(page["items"][0]["raw"].as_str().unwrap()).unwrap()).unwrap();
        let Payload::Full(protocol) = entry.payload else { panic!("the protocol is a stub") };
        Self { document: document.digest(), protocol }
    }

    /// Returns a call of each route at this node, and one that follows the log. Those with a signed time come first.
    pub(crate) async fn list_calls(&self, rehearsal: &Rehearsal, node: u32) -> Vec<Call> {
        let address = rehearsal.public(node);
        let document = found(address, "/api/openapi.json").await.json();
        let size = found(address, "/api/v1/checkpoint").await.json()["size"].clone();
        let mut calls = Vec::new();
        for (path, item) in document["paths"].as_object().unwrap() {
            let operation = item.get("get").unwrap_or(&item["post"]);
            let required =
                operation["parameters"].as_array().into_iter().flatten().filter(|one| one["required"] == true);
            let names = required.map(|parameter| parameter["name"].as_str().unwrap());
            let arguments: BTreeMap<_, _> =
                names.map(|name| (name.to_owned(), self.choose(path, name, &size))).collect();
            let schema = operation["requestBody"]["content"]["application/json"]["schema"]["$ref"].as_str();
            let schema = schema.and_then(|reference| reference.rsplit('/').next());
            let call = |arguments: BTreeMap<String, Value>, is_stream| Call {
                operation: operation["operationId"].as_str().unwrap().to_owned(),
                target: format_target(path, &arguments),
                arguments,
                body: schema.map(|schema| (schema.to_owned(), self.build_body(schema, rehearsal, node))),
                is_stream,
            };
            let with =
                |name: &str, value: Value| arguments.clone().into_iter().chain([(name.to_owned(), value)]).collect();
            match path.as_str() {
                "/api/v1/entries" => calls.push(call(with("follow", json!(true)), true)),
                "/api/v1/checkpoints" => calls.push(call(with("covering", json!(1)), false)),
                "/tile/{path}" => calls.push(call(with("path", json!("entries/000.p/60")), false)),
                _ => {}
            }
            calls.push(call(arguments.clone(), path == "/api/v1/events"));
        }
        calls.sort_by_key(|call| call.body.is_none());
        calls
    }

    /// Waits until the node answers every call: it may have only just started.
    pub(crate) async fn wait_until_served(&self, rehearsal: &Rehearsal, node: u32) {
        until("the node to serve every route", async || {
            get(rehearsal.public(node), "/checkpoint").await.ok().filter(|answer| answer.status == 200).ok_or("")?;
            for call in self.list_calls(rehearsal, node).await.iter().filter(|call| !call.is_stream) {
                let answer = call.send(rehearsal.public(node), "identity").await;
                if answer.status != 200 {
                    return Err(format!("{}: {}", call.target, answer.text()));
                }
            }
            Ok(())
        })
        .await;
    }

    fn choose(&self, path: &str, parameter: &str, size: &Value) -> Value {
        match (path, parameter) {
            // 44 voters were admitted.
            ("/admitted/leaves/{path}", _) => json!("000.p/44"),
            ("/admitted/tile/{path}", _) => json!("0/000.p/44"),
            ("/api/v1/receipts/{leaf}", "leaf") => json!("1"),
            (_, "path") => json!("0/000.p/9"),
            (_, "number" | "station" | "index" | "leaf" | "from") => json!(1),
            (_, "size") => size.clone(),
            (_, "kind") => json!("protocol"),
            (_, "format") => json!("json"),
            (_, "serial") => json!(day::SERIALS[2]),
            (_, "digest") => json!(self.document),
            (_, "id") => json!(self.protocol.id()),
            (_, "key") => json!(self.protocol.parse().unwrap().author_key()),
            _ => panic!("{path} needs an example of its parameter {parameter}"),
        }
    }

    fn build_body(&self, schema: &str, rehearsal: &Rehearsal, node: u32) -> Value {
        match schema {
            "Draft" => json!({ "record": BASE64.encode(&self.protocol.record) }),
            "SignedProtocol" => json!({ "protocol": BASE64.encode(codec::encode(&self.protocol)) }),
            "Inquiry" => {
                let world = &rehearsal.world;
                let key = world.keys.registry();
                let inquiry = Inquiry {
                    version: 1,
                    election: *world.trust.election_id(),
                    node,
                    key: public_key(&key).id(),
                    at_ms: world.clock().now_ms(),
                    nonce: Nonce([7; 16]),
                    home_station: 1,
                    tag: world.tag(Voter { home: 1, number: 0 }),
                    standing: Vec::new(),
                };
                json!({ "inquiry": BASE64.encode(inquiry.sign(&key)) })
            }
            _ => panic!("the request body {schema} needs an example"),
        }
    }
}

fn format_target(path: &str, arguments: &BTreeMap<String, Value>) -> String {
    let mut target = path.to_owned();
    for (name, value) in arguments {
        let value = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        let placeholder = format!("{{{name}}}");
        if path.contains(&placeholder) {
            target = target.replace(&placeholder, &value);
        } else {
            target = format!("{target}{}{name}={value}", if target.contains('?') { '&' } else { '?' });
        }
    }
    target
}
