//! PKCS #11 URIs (RFC 7512), which locate a key on a device.
//!
//! A URI contains the token label, the object label and the path of the device's module. It never contains a PIN.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use std::fmt;
use std::path::PathBuf;
use std::str::FromStr;

/// The maximum length of a URI.
const URI_BYTES_MAX: usize = 1_024;
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~').remove(b'/');

/// Why a string is not a supported PKCS #11 URI.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("pkcs11_uri")]
#[error("invalid PKCS #11 URI: {0}; expected pkcs11:token=LABEL;object=LABEL?module-path=/path/of/module.so")]
pub struct UriError(&'static str);

/// A PKCS #11 URI, which identifies a key on a hardware token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TokenUri {
    /// The label of the PKCS #11 token that holds the key.
    pub token: String,
    /// Label of the key pair.
    pub object: String,
    /// The path of the device's PKCS #11 module.
    pub module: PathBuf,
}

impl FromStr for TokenUri {
    type Err = UriError;

    fn from_str(text: &str) -> Result<Self, UriError> {
        if text.len() > URI_BYTES_MAX {
            return Err(UriError("it is too long"));
        }
        let rest = text.strip_prefix("pkcs11:").ok_or(UriError("it does not begin with pkcs11:"))?;
        let (path, query) = rest.split_once('?').ok_or(UriError("module-path is missing"))?;
        let mut token = None;
        let mut object = None;
        let mut module = None;
        for attribute in path.split(';').chain(query.split('&')) {
            let (name, value) = attribute.split_once('=').ok_or(UriError("an attribute without a value"))?;
            let place = match name {
                "token" => &mut token,
                "object" => &mut object,
                "module-path" => &mut module,
                "pin-value" | "pin-source" => return Err(UriError("it must not say anything of the PIN")),
                "type" if value == "private" => continue,
                _ => return Err(UriError("an attribute that this software does not know")),
            };
            if place.replace(percent_decode(value)?).is_some() {
                return Err(UriError("an attribute stands twice"));
            }
        }
        Ok(Self {
            token: token.ok_or(UriError("token is missing"))?,
            object: object.ok_or(UriError("object is missing"))?,
            module: module.ok_or(UriError("module-path is missing"))?.into(),
        })
    }
}

fn percent_decode(value: &str) -> Result<String, UriError> {
    // The decoder would keep a stray `%` as it is, and so name another key.
    let is_escape = |rest: &str| rest.bytes().take(2).filter(u8::is_ascii_hexdigit).count() == 2;
    if !value.split('%').skip(1).all(is_escape) {
        return Err(UriError("% without two hexadecimal digits"));
    }
    percent_decode_str(value).decode_utf8().map(String::from).map_err(|_| UriError("it is not text"))
}

impl fmt::Display for TokenUri {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let path = self.module.to_string_lossy();
        let [token, object, module] =
            [&*self.token, &self.object, &path].map(|text| utf8_percent_encode(text, ESCAPED));
        write!(f, "pkcs11:token={token};object={object}?module-path={module}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn token_uris_round_trip() {
        let uri = TokenUri { token: "tamga 1".into(), object: "cosigner;é".into(), module: "/usr/lib/x.so".into() };
        assert_eq!(uri.to_string().parse::<TokenUri>(), Ok(uri.clone()));
        let text = "pkcs11:token=tamga%201;type=private;object=cosigner%3b%C3%A9?module-path=/usr/lib/x.so";
        assert_eq!(text.parse::<TokenUri>(), Ok(uri));
    }

    #[test]
    fn uri_with_a_pin_or_an_unknown_attribute_is_rejected() {
        for text in [
            "",
            "http://x",
            "pkcs11:token=a;object=b",
            "pkcs11:token=a;object=b?module-path=/x&pin-value=1234",
            "pkcs11:token=a;token=b;object=c?module-path=/x",
            "pkcs11:token=%zz;object=c?module-path=/x",
            "pkcs11:token=%4",
            "pkcs11:serial=1;token=a;object=c?module-path=/x",
        ] {
            assert!(text.parse::<TokenUri>().is_err(), "{text}");
        }
    }
}
