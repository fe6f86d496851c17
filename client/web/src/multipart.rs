//! Parses `multipart/form-data` (RFC 7578) as browsers send it.

/// One field of a form.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct FormPart<'a> {
    pub(super) name: &'a str,
    /// The name of the uploaded file. It is an empty string if the user did not choose a file, and `None` if this is
    /// not a file field.
    pub(super) file_name: Option<&'a str>,
    pub(super) content: &'a [u8],
}

/// Returns the boundary between the parts, or `None` if the content type is not `multipart/form-data`.
pub(super) fn boundary(content_type: &str) -> Option<&str> {
    let mut parameters = content_type.strip_prefix("multipart/form-data")?.split(';');
    let boundary = parameters.find_map(|parameter| parameter.trim().strip_prefix("boundary="))?.trim_matches('"');
    (1..=70).contains(&boundary.len()).then_some(boundary)
}

/// Splits a body into its parts. Returns `None` if it is malformed or incomplete.
pub(super) fn parse<'a>(body: &'a [u8], boundary: &str) -> Option<Vec<FormPart<'a>>> {
    let delimiter = format!("\r\n--{boundary}").into_bytes();
    let mut rest = body.strip_prefix(&delimiter[2..])?;
    let mut parts = Vec::new();
    while !rest.starts_with(b"--") {
        let (part, after) = split_once(rest, &delimiter)?;
        let (headers, content) = split_once(part, b"\r\n\r\n")?;
        let headers = std::str::from_utf8(headers).ok()?;
        // Browsers escape quotation marks in names, so the next one ends the value.
        let parameter = |start: &str| headers.split_once(start)?.1.split('"').next();
        parts.push(FormPart { name: parameter("; name=\"")?, file_name: parameter("; filename=\""), content });
        rest = after;
    }
    Some(parts)
}

fn split_once<'a>(bytes: &'a [u8], separator: &[u8]) -> Option<(&'a [u8], &'a [u8])> {
    let start = bytes.windows(separator.len()).position(|window| window == separator)?;
    Some((&bytes[..start], &bytes[start + separator.len()..]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_keeps_its_bytes_and_a_truncated_body_is_rejected() {
        let body = b"--b\r\nContent-Disposition: form-data; name=\"step\"\r\n\r\n\r\n\
            --b\r\nContent-Disposition: form-data; name=\"table\"; filename=\"a.csv\"\r\n\r\n\xff\r\n\r\n--\r\n--b--";
        let step = FormPart { name: "step", file_name: None, content: b"" };
        let table = FormPart { name: "table", file_name: Some("a.csv"), content: b"\xff\r\n\r\n--" };
        assert_eq!(boundary("multipart/form-data; boundary=b"), Some("b"));
        assert_eq!(parse(body, "b"), Some(vec![step, table]));
        assert!((0..body.len()).all(|length| parse(&body[..length], "b").is_none()));
    }
}
