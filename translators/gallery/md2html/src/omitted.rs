//! The note about HTML that is left out.

use comrak::Node;
use comrak::nodes::NodeValue;

/// A reader would see nothing of these, if they are empty.
const WRAPPERS: [&str; 8] = ["a", "center", "div", "link", "meta", "p", "section", "span"];
const QUOTED_CHARS_MAX: usize = 40;

/// Only HTML that a reader would have seen fails `compute --strict`. The rest gets a notice, and comments get nothing.
pub fn note(document: Node) -> Option<String> {
    let pieces: Vec<String> = document
        .descendants()
        .filter_map(|node| match &node.data().value {
            NodeValue::HtmlBlock(block) => Some(without(&block.literal, "<!--", "-->")),
            NodeValue::HtmlInline(html) => Some(without(html, "<!--", "-->")),
            _ => None,
        })
        .filter(|html| !html.trim().is_empty())
        .collect();
    let visible = pieces.iter().find(|html| is_visible(html));
    let line = visible.or(pieces.first())?.trim().lines().next()?;
    let quoted: String = line.chars().take(QUOTED_CHARS_MAX).collect();
    let kind = if visible.is_some() { "" } else { "Notice: " };
    Some(format!(
        "{kind}HTML was left out, such as {quoted}: unsafe=true keeps it, and strip=true silences this note"
    ))
}

fn is_visible(html: &str) -> bool {
    let html = without(&without(&html.to_ascii_lowercase(), "<script", "</script>"), "<style", "</style>");
    let shows = |tag: &str| {
        let name = tag.split([' ', '\t', '\n', '/', '>']).next().unwrap_or("");
        name.starts_with(char::is_alphabetic)
            && (!WRAPPERS.contains(&name) || name == "a" && tag.contains("href"))
    };
    !without(&html, "<", ">").trim().is_empty() || html.split('<').skip(1).any(shows)
}

fn without(mut text: &str, start: &str, end: &str) -> String {
    let mut kept = String::new();
    while let Some((before, rest)) = text.split_once(start) {
        // A comment that is never closed has swallowed the rest of the document.
        let Some((_, after)) = rest.split_once(end) else { break };
        kept += before;
        text = after;
    }
    kept + text
}
