//! Rewrites a page's links for a mirror, and collects the pages that they lead to.

use std::collections::HashSet;
use tamga_words::Language;

use parking_lot::RwLock;

use super::{PAST_SECTIONS, STATIC_API_PATHS, file_of, resolve};

/// The maximum number of pages in a mirror. It keeps the pages from taking more space than the ledger's own files. A
/// national election has up to 40,000 pages of about 12 KB each.
const FILES_MAX: usize = 60_000;
/// The site sections that a mirror omits because they need a server. Each is named by the first URL path segment after
/// the language.
const SERVER_ONLY_SECTIONS: [&str; 2] = ["records", "equipment"];

/// The state of the crawl, which the rendering threads share.
pub(super) struct Crawler {
    found: RwLock<FoundPages>,
}

struct FoundPages {
    /// URLs that have been visited or are queued.
    known: HashSet<String>,
    queue: Vec<String>,
}

impl Crawler {
    pub(super) fn new(queue: Vec<String>) -> Self {
        Self { found: RwLock::new(FoundPages { known: queue.iter().cloned().collect(), queue }) }
    }

    /// Returns the URLs found since the last call, or `None` if there are none.
    pub(super) fn take_queue(&self) -> Option<Vec<String>> {
        Some(std::mem::take(&mut self.found.write().queue)).filter(|queue| !queue.is_empty())
    }

    pub(super) fn into_known(self) -> Vec<String> {
        let mut known = Vec::from_iter(self.found.into_inner().known);
        known.sort_unstable();
        known
    }

    /// Adds a URL to the mirror if it is new, and returns whether the mirror now includes it. No URL is added once the
    /// mirror has reached its file limit.
    pub(super) fn include(&self, address: &str) -> bool {
        let mut found = self.found.write();
        if found.known.contains(address) {
            return true;
        }
        if found.known.len() >= FILES_MAX || resolve(address, "").is_none() {
            return false;
        }
        found.known.insert(address.to_owned());
        found.queue.push(address.to_owned());
        true
    }

    /// Maps a link on a node's page to a path relative to the mirror's root.
    fn mirror_path(&self, link: &str) -> String {
        let lang = link.get(1..3).and_then(Language::from_code).filter(|_| link.get(3..4) == Some("/"));
        let Some(lang) = lang else { return link.trim_start_matches('/').to_owned() };
        let rest = &link[4..];
        let (path, query) = rest.split_once('?').unwrap_or((rest, ""));
        let (first, second) = path.split_once('/').unwrap_or((path, ""));
        if first == "records" {
            return format!("{}/verify#{second}", lang.code());
        }
        // Most links need no change.
        if !link.contains('?') && !link.ends_with('/') && self.found.read().known.contains(link) {
            return link[1..].to_owned();
        }
        let now: Vec<&str> = query.split('&').filter(|pair| !pair.is_empty() && !pair.starts_with("at=")).collect();
        let past = format!("/{}/{rest}", lang.code());
        let now = now.join("&");
        let small = first == "tables" && !second.is_empty() && !second.starts_with("stations");
        let address = match (small || PAST_SECTIONS.contains(&first), now.as_str()) {
            (true, _) => past,
            (false, "") => format!("/{}/{path}", lang.code()),
            (false, query) => format!("/{}/{path}?{query}", lang.code()),
        };
        if SERVER_ONLY_SECTIONS.contains(&first) || !self.include(&address) {
            return format!("{}/api", lang.code());
        }
        let file = file_of(&address);
        match file.strip_suffix("index.html") {
            // A language's home page ends with a slash, as it does on a node.
            Some(folder) if path.is_empty() && query.is_empty() => folder.to_owned(),
            Some(folder) => folder.trim_end_matches('/').to_owned(),
            None => file,
        }
    }

    /// Like [`mirror_path`](Self::mirror_path), for an attribute's escaped value on a page in `lang`.
    fn rewrite_link(&self, value: &str, lang: Language) -> String {
        if value.starts_with("/api/") && !STATIC_API_PATHS.contains(&value) {
            return format!("{}/api", lang.code());
        }
        let (link, fragment) = value.split_at(value.find('#').unwrap_or(value.len()));
        if link.contains('&') {
            self.mirror_path(&link.replace("&amp;", "&")).replace('&', "&amp;") + fragment
        } else {
            self.mirror_path(link) + fragment
        }
    }

    /// Rewrites a page's links so that they work in a mirror. `depth` is the number of folders between the mirror's
    /// root and the page.
    pub(super) fn rewrite_links(&self, page: &str, depth: usize) -> String {
        let up = if depth == 0 { "./".to_owned() } else { "../".repeat(depth) };
        let lang = page
            .split_once("<html lang=\"")
            .and_then(|(_, code)| Language::from_code(code.get(..2)?))
            .unwrap_or(Language::Ky);
        let mut made = String::with_capacity(page.len() + page.len() / 4);
        let mut copied = 0;
        // The HTML macro always writes attributes in double quotes, and it escapes quotes in text.
        let mut quotes = page.bytes().enumerate().filter(|(_, byte)| *byte == b'"').map(|(at, _)| at);
        while let Some(open) = quotes.next() {
            let Some(before) = page[copied..open].strip_suffix('=') else { continue };
            let Some(close) = quotes.next() else { break };
            let value = &page[open + 1..close];
            if value.starts_with('/') && [" href", " src", " action"].iter().any(|name| before.ends_with(name)) {
                made.extend([before, "=\"", &up, &self.rewrite_link(value, lang), "\""]);
            } else if before.ends_with(" data-events") {
                made.extend([before, "=\"\""]);
            } else if let Some(before) = before.strip_suffix(" integrity") {
                made.push_str(before);
            } else {
                continue;
            }
            copied = close + 1;
        }
        made.push_str(&page[copied..]);
        if let Some(end) = made.find("</head>") {
            made.insert_str(end, &format!("<script src=\"{up}site/files.js\" defer></script>"));
        }
        made
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_are_rewritten_to_files_or_to_the_fallback_page() {
        let walk = Crawler::new(Vec::new());
        let page = "<html lang=\"ru\"><head><script src=\"/site/a.js?1\" integrity=\"sha384-x\" defer></script></head>\
                    <body data-events=\"/api/v1/events\"><a href=\"/ru/stations?constituency=3&amp;from=60\" id=\"x\">=&quot;/ru</a>\
                    <a href=\"/ru/records/7\"></a><a href=\"/ru/stations/7?at=9\"></a><a href=\"/ru/results?at=9\"></a>\
                    <a href=\"/api/v1/results\"></a><a href=\"/checkpoint\"></a><a href=\"#main\"></a><a href=\"/ru/\"></a>";
        let made = "<html lang=\"ru\"><head><script src=\"../site/a.js?1\" defer></script>\
                    <script src=\"../site/files.js\" defer></script></head>\
                    <body data-events=\"\"><a href=\"../ru/stations/constituency=3&amp;from=60\" id=\"x\">=&quot;/ru</a>\
                    <a href=\"../ru/verify#7\"></a><a href=\"../ru/stations/7\"></a><a href=\"../ru/results/at=9\"></a>\
                    <a href=\"../ru/api\"></a><a href=\"../checkpoint\"></a><a href=\"#main\"></a><a href=\"../ru/\"></a>";
        assert_eq!(walk.rewrite_links(page, 1), made);
        assert_eq!(walk.rewrite_links(page, 1), made, "known links are rewritten in the same way");
        let found = walk.take_queue().unwrap();
        assert_eq!(found, ["/ru/stations?constituency=3&from=60", "/ru/stations/7", "/ru/results?at=9", "/ru/"]);
        // Once the file limit is reached, links lead to the page that says where to find them.
        let full = (0..FILES_MAX).map(|number| number.to_string()).collect();
        let walk = Crawler::new(full);
        assert_eq!(walk.mirror_path("/ru/stations/8"), "ru/api");
    }
}
