//! Keeps the HTML that GitHub keeps, with ammonia and the allow-list of GitHub's html-pipeline.
//!
//! A tag may open in one piece of HTML and close in another, so the whole rendered document is cleaned.

use std::collections::HashSet;

use ammonia::{Builder, Url};
use comrak::Node;
use comrak::html::dangerous_url;
use comrak::nodes::NodeValue;

const TAGS: &str = "a abbr b bdo blockquote br caption cite code dd del details dfn div dl dt em figcaption figure \
    h1 h2 h3 h4 h5 h6 hr i img ins kbd li mark ol p picture pre q rp rt ruby s samp small source span strike strong \
    sub summary sup table tbody td tfoot th thead time tr tt ul var wbr";
/// Without GitHub's attributes of forms and image maps, whose elements are not allowed.
const ATTRIBUTES: &str = "abbr align alt aria-describedby aria-hidden aria-label aria-labelledby axis border \
    cellpadding cellspacing char charoff clear color colspan compact datetime dir frame headers height hreflang hspace \
    id itemprop lang media name noshade nowrap open rel rev role rowspan rules scope size span start summary tabindex \
    title type valign value vspace width";
const SCHEMES: &str = "http https mailto xmpp irc ircs";
/// These tags are shown as text, as by GFM's tag filter: `<title>` in a sentence would swallow the rest of the document.
/// `input` is here because the sanitiser lets it pass for task lists.
const ESCAPED_TAGS: &str =
    "iframe input noembed noframes noscript plaintext script style template textarea title xmp";

pub struct Sanitiser {
    /// GitHub's, and those of the Markdown's own links, which must not depend on HTML elsewhere in the text.
    schemes: HashSet<String>,
}

impl Sanitiser {
    /// Escapes the tags that are shown as text. None, and no change, if the document has no HTML but comments.
    pub fn prepare(document: Node) -> Option<Self> {
        if !document
            .descendants()
            .any(|node| html_of(&node.data().value).is_some_and(|html| !is_comment(html)))
        {
            return None;
        }
        let mut schemes: HashSet<String> = SCHEMES.split(' ').map(String::from).collect();
        for node in document.descendants() {
            match &mut node.data_mut().value {
                NodeValue::HtmlBlock(block) => block.literal = with_escaped_tags(&block.literal),
                NodeValue::HtmlInline(html) => *html = with_escaped_tags(html),
                NodeValue::Link(link) | NodeValue::Image(link) => {
                    schemes.extend(link.url.split_once(':').map(|(scheme, _)| scheme.to_ascii_lowercase()))
                }
                _ => {}
            }
        }
        Some(Self { schemes })
    }

    pub fn clean(&self, html: &str) -> String {
        let mut builder = Builder::empty();
        builder
            .tags(TAGS.split(' ').collect())
            .clean_content_tags(["script", "style"].into())
            .generic_attributes(ATTRIBUTES.split(' ').collect())
            .tag_attributes(Default::default())
            .add_tag_attributes("a", ["href"])
            .add_tag_attributes("img", ["src"])
            .add_tag_attributes("source", ["srcset"])
            .add_tag_attributes("div", ["itemscope", "itemtype"])
            .url_schemes(self.schemes.iter().map(String::as_str).collect())
            .link_rel(None)
            .attribute_filter(|tag, name, value| is_allowed(tag, name, value).then_some(value.into()));
        for tag in ["blockquote", "del", "ins", "q"] {
            builder.add_tag_attributes(tag, &["cite"]);
        }
        allow_rendered_markdown(&mut builder);
        builder.clean(html).to_string()
    }
}

fn html_of(value: &NodeValue) -> Option<&str> {
    match value {
        NodeValue::HtmlBlock(block) => Some(&block.literal),
        NodeValue::HtmlInline(html) => Some(html),
        _ => None,
    }
}

fn is_comment(html: &str) -> bool {
    let html = html.trim();
    html.starts_with("<!--") && html.find("-->") == Some(html.len() - 3)
}

/// A whole script or style sheet stays, so that the sanitiser removes it with its contents.
fn with_escaped_tags(html: &str) -> String {
    let lower = html.to_ascii_lowercase();
    let is_whole = |name: &str| {
        lower.rfind(&format!("<{name}")).is_some_and(|start| lower[start..].contains(&format!("</{name}>")))
    };
    let whole = Vec::from_iter(["script", "style"].into_iter().filter(|name| is_whole(name)));
    let (mut escaped, mut from) = (String::new(), 0);
    for (at, _) in lower.match_indices('<') {
        let tag = &lower[at + 1..];
        let mut names = tag.strip_prefix('/').unwrap_or(tag).split(['<', '>', '/', ' ', '\t', '\n', '\x0c']);
        if names
            .next()
            .is_some_and(|name| ESCAPED_TAGS.split(' ').any(|it| it == name) && !whole.contains(&name))
        {
            escaped.extend([&html[from..at], "&lt;"]);
            from = at + 1;
        }
    }
    escaped + &html[from..]
}

/// The renderer's markup for code, task lists, footnotes and the alignment of columns.
fn allow_rendered_markdown(builder: &mut Builder) {
    builder
        .add_tags(["input", "section"])
        .add_tag_attributes("code", ["class"])
        .add_tag_attributes("input", ["checked", "disabled"])
        .add_tag_attributes("section", ["data-footnotes"])
        .add_tag_attributes("a", ["data-footnote-ref", "data-footnote-backref", "data-footnote-backref-idx"])
        .add_tag_attribute_values("section", "class", ["footnotes"])
        .add_tag_attribute_values("sup", "class", ["footnote-ref"])
        .add_tag_attribute_values("a", "class", ["footnote-backref"]);
    for tag in ["th", "td"] {
        builder.add_tag_attribute_values(
            tag,
            "style",
            &["text-align:left", "text-align:center", "text-align:right"],
        );
    }
}

fn is_allowed(tag: &str, attribute: &str, value: &str) -> bool {
    match attribute {
        "class" if tag == "code" => value.starts_with("language-") && !value.contains(char::is_whitespace),
        // A Markdown link may have put any scheme on the list. Parsing removes the blanks that a browser ignores.
        "href" | "src" | "srcset" | "cite" => !Url::parse(value).is_ok_and(|url| dangerous_url(url.as_str())),
        _ => true,
    }
}
