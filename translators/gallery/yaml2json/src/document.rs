//! The nodes of a YAML text, each with its place in the text.

use std::collections::{HashMap, HashSet};
use std::rc::Rc;

use data::{Map, Value, pasting_hint};
use filter::Failure;
use saphyr_parser::{Event, Parser, ScalarStyle, Span, StrInput, Tag};

use crate::scalar::{Notes, resolve};

/// JSON that is nested deeper could not be read by the other modules.
pub const DEPTH_MAX: usize = 127;
/// Nine levels of nine aliases each are gigabytes. All aliases together may stand for this much memory.
const ALIASED_BYTES_MAX: usize = 128 * 1024 * 1024;
/// About what a value takes in memory, beside its text.
const VALUE_BYTES: usize = 64;

pub struct Node {
    pub kind: Kind,
    /// Its markers count characters, not bytes. Anchors and tags stand before it.
    pub span: Span,
    /// With its aliases expanded: the bytes in memory, and the levels of nesting.
    weight: usize,
    height: usize,
}

pub enum Kind {
    /// `text` is without quotes and escapes.
    Scalar {
        text: String,
        style: ScalarStyle,
        value: Value,
    },
    Sequence(Vec<Rc<Node>>),
    Mapping(Vec<(Rc<Node>, Rc<Node>)>),
    Alias(Rc<Node>),
}

/// The root of each document.
pub fn parse(text: &str) -> Result<Vec<Rc<Node>>, Failure> {
    let mut loader = Loader::new(text, true);
    let mut roots = Vec::new();
    while let Some((event, span)) = loader.next_root()? {
        roots.push(loader.node(event, span, 0)?);
    }
    Ok(roots)
}

pub struct Loader<'a> {
    text: &'a str,
    parser: Parser<'a, StrInput<'a>>,
    anchors: HashMap<usize, Rc<Node>>,
    aliased_bytes: usize,
    notes: Notes,
    /// Whether tags may be left out.
    strips: bool,
}

impl<'a> Loader<'a> {
    pub fn new(text: &'a str, strips: bool) -> Self {
        // DOS programs end a file with Ctrl-Z.
        let parser = Parser::new_from_str(text.trim_end_matches('\x1a'));
        Self { text, parser, anchors: HashMap::new(), aliased_bytes: 0, notes: Notes::default(), strips }
    }

    /// The first event of the next document.
    pub fn next_root(&mut self) -> Result<Option<(Event<'a>, Span)>, Failure> {
        loop {
            match self.next()? {
                (Event::StreamEnd, _) => return Ok(None),
                (Event::StreamStart | Event::DocumentStart(_) | Event::DocumentEnd, _) => {
                    self.anchors.clear()
                }
                first => return Ok(Some(first)),
            }
        }
    }

    pub fn next(&mut self) -> Result<(Event<'a>, Span), Failure> {
        let next = self.parser.next_event().ok_or_else(|| Failure::input("The YAML ends too early"))?;
        next.map_err(|error| {
            let (line, column) = (error.marker().line(), error.marker().col() + 1);
            let (cause, hint) = (error.info(), pasting_hint(self.text, line));
            Failure::input(format!("The input is not YAML: line {line}, column {column}: {cause}{hint}"))
        })
    }

    pub fn node(&mut self, event: Event<'a>, mut span: Span, depth: usize) -> Result<Rc<Node>, Failure> {
        let too_deep = |span| refuse(span, &format!("is nested deeper than {DEPTH_MAX} levels"));
        let is_mapping = matches!(event, Event::MappingStart(..));
        let (node, anchor) = match event {
            Event::Alias(id) => {
                let target = self.anchors.get(&id).cloned().ok_or_else(|| {
                    refuse(
                        span,
                        "has an alias inside its own anchor or of another document, which JSON cannot show",
                    )
                })?;
                self.aliased_bytes += target.weight;
                if self.aliased_bytes > ALIASED_BYTES_MAX {
                    return Err(refuse(
                        span,
                        "has an alias too many: together they expand to more than 128 MiB",
                    ));
                }
                (Node { span, weight: target.weight, height: target.height, kind: Kind::Alias(target) }, 0)
            }
            Event::Scalar(text, style, anchor, tag) => {
                self.check_tag(tag.as_deref(), span)?;
                let value = resolve(&text, style, tag.as_deref(), span.start.line(), &mut self.notes);
                let weight = VALUE_BYTES + text.len();
                (
                    Node { kind: Kind::Scalar { text: text.into(), style, value }, span, weight, height: 0 },
                    anchor,
                )
            }
            Event::SequenceStart(..) | Event::MappingStart(..) if depth == DEPTH_MAX => {
                return Err(too_deep(span));
            }
            Event::SequenceStart(anchor, tag) | Event::MappingStart(anchor, tag) => {
                self.check_tag(tag.as_deref(), span)?;
                let mut children = Vec::new();
                span.end = loop {
                    match self.next()? {
                        (Event::SequenceEnd | Event::MappingEnd, last) => break last.end,
                        (event, span) => children.push(self.node(event, span, depth + 1)?),
                    }
                };
                let weight = children.iter().fold(VALUE_BYTES, |sum, child| sum.saturating_add(child.weight));
                let height = 1 + children.iter().map(|child| child.height).max().unwrap_or(0);
                let kind = if is_mapping {
                    Kind::Mapping(
                        children
                            .as_chunks()
                            .0
                            .iter()
                            .map(|[key, value]| (key.clone(), value.clone()))
                            .collect(),
                    )
                } else {
                    Kind::Sequence(children)
                };
                (Node { kind, span, weight, height }, anchor)
            }
            _ => return Err(refuse(span, "has no value where one must be")),
        };
        if depth + node.height > DEPTH_MAX {
            return Err(too_deep(span));
        }
        let node = Rc::new(node);
        if anchor != 0 {
            self.anchors.insert(anchor, node.clone());
        }
        Ok(node)
    }

    pub fn check_tag(&self, tag: Option<&Tag>, span: Span) -> Result<(), Failure> {
        if self.strips || tag.is_none_or(|tag| tag.is_yaml_core_schema() || tag.handle.is_empty()) {
            return Ok(());
        }
        Err(refuse(span, "has a tag, which JSON cannot show: strip=true keeps only its value"))
    }
}

impl Node {
    pub fn to_json(&self) -> Result<Value, Failure> {
        match &self.kind {
            Kind::Scalar { value, .. } => Ok(value.clone()),
            Kind::Alias(target) => target.to_json(),
            Kind::Sequence(items) => items.iter().map(|item| item.to_json()).collect(),
            Kind::Mapping(pairs) => object(pairs).map(Value::Object),
        }
    }

    /// As a key of JSON: a scalar's text.
    pub fn name(&self) -> Result<&str, Failure> {
        match &self.kind {
            Kind::Scalar { text, .. } => Ok(text),
            Kind::Alias(target) => target.name(),
            _ => Err(refuse(
                self.span,
                "has a list or mapping as a key, which JSON cannot show; quote it if it is text",
            )),
        }
    }

    pub fn is_merge_key(&self) -> bool {
        matches!(&self.kind, Kind::Scalar { text, style: ScalarStyle::Plain, .. } if text == "<<")
    }
}

/// A mapping's own keys win over merged ones, and an earlier merged mapping over a later one.
fn object(pairs: &[(Rc<Node>, Rc<Node>)]) -> Result<Map<String, Value>, Failure> {
    let mut fields = Map::new();
    let mut own = HashSet::new();
    for (key, value) in pairs {
        if !key.is_merge_key() {
            let name = key.name()?;
            if !own.insert(name) {
                return Err(repeated(key, name));
            }
            fields.insert(name.into(), value.to_json()?);
            continue;
        }
        for (name, value) in merged(key, value)? {
            fields.entry(name).or_insert(value);
        }
    }
    Ok(fields)
}

/// The fields that a merge key brings, in order.
pub fn merged(key: &Node, value: &Node) -> Result<Vec<(String, Value)>, Failure> {
    let sources = match value.to_json()? {
        Value::Array(sources) => sources,
        source => vec![source],
    };
    let mut fields = Vec::new();
    for source in sources {
        let Value::Object(source) = source else {
            return Err(refuse(key.span, "merges with << something that is not a mapping"));
        };
        fields.extend(source);
    }
    Ok(fields)
}

pub fn repeated(key: &Node, name: &str) -> Failure {
    refuse(key.span, &format!("repeats the key {name:?}; remove one of the two"))
}

fn refuse(span: Span, predicate: &str) -> Failure {
    Failure::input(format!("Line {} {predicate}", span.start.line()))
}
