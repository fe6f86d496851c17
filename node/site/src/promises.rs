//! The HTTP interfaces of the promised commits, which every later version must keep.
#![allow(clippy::unwrap_used, reason = "test code")]

use serde_json::Value;

use super::{MORE_PAGES, OPENAPI, PAGES};

#[test]
fn http_interface_of_0c3142f_is_still_documented() {
    assert_still_documented(include_str!("../../../tests/compat/http-0c3142f.json"));
}

#[test]
fn http_interface_of_79e1e5b_is_still_documented() {
    assert_still_documented(include_str!("../../../tests/compat/http-79e1e5b.json"));
}

#[test]
fn the_http_interface_of_b40eb4a_is_still_documented() {
    assert_still_documented(include_str!("../../../tests/compat/http-b40eb4a.json"));
}

#[test]
fn http_interface_of_4c3ac42_is_still_documented() {
    assert_still_documented(include_str!("../../../tests/compat/http-4c3ac42.json"));
}

#[test]
fn http_interface_of_bb471c21_is_still_documented() {
    assert_still_documented(include_str!("../../../tests/compat/http-bb471c21.json"));
}

/// Asserts that the current OpenAPI document has every route, parameter and field of an earlier one, with the same
/// types. The end-to-end `api` test checks that running nodes respond as documented.
fn assert_still_documented(promised: &str) {
    let promised: Value = serde_json::from_str(promised).unwrap();
    let now: Value = serde_json::from_str(OPENAPI).unwrap();
    let mut gone = Vec::new();
    for (path, item) in promised["paths"].as_object().unwrap() {
        for (method, before) in item.as_object().unwrap() {
            let operation = &now["paths"][path][method];
            let place = format!("{method} {path}");
            let known: Vec<&Value> =
                operation["parameters"].as_array().into_iter().flatten().map(|one| &one["name"]).collect();
            let asked = before["parameters"].as_array().into_iter().flatten();
            gone.extend(asked.filter(|name| !known.contains(name)).map(|name| format!("{place} ?{name}")));
            let parts = [("requestBody", &operation["requestBody"]), ("answers", &operation["responses"]["200"])];
            for (part, found) in parts {
                for (media, schema) in before[part].as_object().into_iter().flatten() {
                    let found = &found["content"][media]["schema"];
                    let both = [(&promised["schemas"], schema), (&now["components"]["schemas"], found)];
                    compare(both, &format!("{place} {media}"), &mut gone);
                }
            }
        }
    }
    let pages: Vec<&str> = PAGES.iter().chain(&MORE_PAGES).map(|(path, _)| *path).collect();
    // The other routes belong to the node and redirect to these.
    let before = promised["pages"].as_array().unwrap().iter().filter_map(Value::as_str);
    let before = before.filter(|page| page.starts_with("/{lang}/"));
    gone.extend(before.filter(|page| !pages.contains(page)).map(str::to_owned));
    assert!(gone.is_empty(), "{gone:#?}");
}

#[test]
fn removed_api_field_is_detected() {
    let before = serde_json::json!({ "type": "object", "properties": { "size": { "type": "integer" } } });
    let now = serde_json::json!({ "type": "object", "properties": { "count": { "type": "integer" } } });
    let mut gone = Vec::new();
    compare([(&Value::Null, &before), (&Value::Null, &now)], "answer", &mut gone);
    assert_eq!(gone.len(), 1, "{gone:?}");
}

/// Compares an old OpenAPI schema with the current one, and adds everything that was removed or changed to `gone`. Each
/// schema is paired with its document's named schemas, for resolving `$ref`.
fn compare(both: [(&Value, &Value); 2], place: &str, gone: &mut Vec<String>) {
    let named = |(schemas, schema): (&Value, &Value)| {
        let name = schema["$ref"].as_str().and_then(|reference| reference.rsplit('/').next());
        name.map_or_else(|| schema.clone(), |name| schemas[name].clone())
    };
    let [before, now] = both.map(named);
    let [(old, _), (new, _)] = both;
    // An enum of codes may gain variants.
    let has_variant = |variant| now["enum"].as_array().is_some_and(|variants| variants.contains(variant));
    if before["type"] != now["type"] || !before["enum"].as_array().into_iter().flatten().all(has_variant) {
        gone.push(format!("{place}: {before} is now {now}"));
    }
    for (name, schema) in before["properties"].as_object().into_iter().flatten() {
        let is_required =
            |schema: &Value| schema["required"].as_array().is_some_and(|all| all.iter().any(|one| one == name));
        if is_required(&before) && !is_required(&now) {
            gone.push(format!("{place} {name} may be left out"));
        }
        compare([(old, schema), (new, &now["properties"][name])], &format!("{place} {name}"), gone);
    }
    for part in ["items", "additionalProperties"].into_iter().filter(|part| before[part].is_object()) {
        compare([(old, &before[part]), (new, &now[part])], place, gone);
    }
    for (number, schema) in before["anyOf"].as_array().into_iter().flatten().enumerate() {
        compare([(old, schema), (new, &now["anyOf"][number])], place, gone);
    }
}
