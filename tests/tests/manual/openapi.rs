//! Checks that the OpenAPI documents say what client generators need to know.

use super::repository;
use serde_json::Value;
use tamga_tests::files::walk;

/// Adds the place of each schema below `value` from which a generator would make the wrong type.
fn find_vague_schemas(value: &Value, place: &str, vague: &mut Vec<String>) {
    let types = value["type"].as_array().map_or(std::slice::from_ref(&value["type"]), Vec::as_slice);
    // Without a format, an integer gets 32 bits.
    let is_small = value["format"] == "int32" && value["maximum"].as_i64().is_some_and(|max| max <= i32::MAX.into());
    if types.iter().any(|name| name == "integer") && value["format"] != "int64" && !is_small {
        vague.push(format!("{place} needs \"format\": \"int64\""));
    }
    // Generated clients take the first of several shapes, or merge them.
    let choices = ["anyOf", "oneOf"].into_iter().filter_map(|keyword| value[keyword].as_array()).flatten();
    if choices.filter(|choice| choice["type"] != "null").count() > 1 {
        vague.push(format!("{place} needs one shape"));
    }
    // Without a format, bytes are decoded as text.
    for (media, content) in value["content"].as_object().into_iter().flatten() {
        if !media.starts_with("text/") && !media.ends_with("json") && content["schema"]["format"] != "binary" {
            vague.push(format!("{place} {media} needs \"format\": \"binary\""));
        }
    }
    for (name, inner) in value.as_object().into_iter().flatten() {
        find_vague_schemas(inner, &format!("{place} {name}"), vague);
    }
    for inner in value.as_array().into_iter().flatten() {
        find_vague_schemas(inner, place, vague);
    }
}

#[test]
fn every_schema_in_the_openapi_documents_has_one_shape_and_declares_its_format() {
    let files = ["client", "node"].into_iter().flat_map(|folder| walk(&repository().join(folder)));
    let documents: Vec<_> = files.filter(|file| file.ends_with("openapi.json")).collect();
    assert!(documents.len() >= 2, "{documents:?}");
    let mut vague = Vec::new();
    for file in documents {
        let document = serde_json::from_slice(&std::fs::read(&file).unwrap()).unwrap();
        find_vague_schemas(&document, &file.display().to_string(), &mut vague);
    }
    assert!(vague.is_empty(), "{vague:#?}");
}

#[test]
fn nullable_integer_without_a_format_is_found() {
    let mut vague = Vec::new();
    find_vague_schemas(&serde_json::json!({ "anyOf": [{ "type": ["integer", "null"] }] }), "", &mut vague);
    assert_eq!(vague.len(), 1);
}
