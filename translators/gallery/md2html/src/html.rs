//! comrak's renderer, with HTML in place of XHTML and a plain id on each heading.

use std::fmt::{self, Write};

use comrak::html::{ChildRendering, Context, escape, format_document_with_formatter, format_node_default};
use comrak::nodes::{NodeValue, TableAlignment};
use comrak::options::Plugins;
use comrak::{Node, Options};

#[derive(Default)]
struct State {
    keeps_html: bool,
    table: Table,
}

/// The table that is being written.
#[derive(Default)]
struct Table {
    alignments: Vec<TableAlignment>,
    column: usize,
    is_header: bool,
}

/// `keeps_html` writes the text's HTML for the sanitiser. Unlike the option `unsafe`, it lets no links to scripts pass.
pub fn render(document: Node, options: &Options, keeps_html: bool) -> Result<String, fmt::Error> {
    let mut html = String::new();
    let state = State { keeps_html, ..State::default() };
    format_document_with_formatter(document, options, &mut html, &Plugins::default(), element, state)?;
    Ok(html)
}

pub fn page(title: &str, body: &str) -> Result<String, fmt::Error> {
    let mut html = String::from("<!DOCTYPE html>\n<html>\n<head>\n<meta charset=\"utf-8\">\n<title>");
    escape(&mut html, title)?;
    Ok([&html, "</title>\n</head>\n<body>\n", body, "</body>\n</html>\n"].concat())
}

fn element(out: &mut Context<State>, node: Node, entering: bool) -> Result<ChildRendering, fmt::Error> {
    match (&node.data().value, entering) {
        (NodeValue::Heading(heading), true) => {
            // GitHub's ids, so that a table of contents written there works here.
            let text = node.collect_text();
            let id = out.anchorizer.anchorize(if text.contains(char::is_alphanumeric) {
                &text
            } else {
                "heading"
            });
            out.cr()?;
            write!(out, "<h{} id=\"{id}\">", heading.level)?;
        }
        (NodeValue::HtmlBlock(block), true) if out.user.keeps_html => {
            out.cr()?;
            out.write_str(&block.literal)?;
            out.cr()?;
        }
        (NodeValue::HtmlInline(html), true) if out.user.keeps_html => out.write_str(html)?,
        (NodeValue::LineBreak, true) => out.write_str("<br>\n")?,
        (NodeValue::ThematicBreak(_), true) => {
            out.cr()?;
            out.write_str("<hr>\n")?;
        }
        (NodeValue::Image(image), false) => {
            if !image.title.is_empty() {
                out.write_str("\" title=\"")?;
                out.escape(&image.title)?;
            }
            out.write_str("\">")?;
        }
        (NodeValue::TaskItem(_), true) => {
            out.cr()?;
            out.write_str("<li>")?;
            if !node.first_child().is_some_and(|child| matches!(child.data().value, NodeValue::Paragraph)) {
                checkbox(out, node)?;
            }
        }
        (NodeValue::Paragraph, true) => {
            format_node_default(out, node, entering)?;
            // Inside the paragraph, or the box of a loose list would stand on a line of its own.
            if let (Some(parent), None) = (node.parent(), node.previous_sibling()) {
                checkbox(out, parent)?;
            }
        }
        (NodeValue::Table(table), true) => {
            out.user.table.alignments.clone_from(&table.alignments);
            return format_node_default(out, node, entering);
        }
        (NodeValue::TableRow(row), true) => {
            (out.user.table.column, out.user.table.is_header) = (0, row.header);
            return format_node_default(out, node, entering);
        }
        (NodeValue::TableCell, true) => open_cell(out)?,
        _ => return format_node_default(out, node, entering),
    }
    Ok(ChildRendering::HTML)
}

/// Writes nothing for an item that is no task.
fn checkbox(out: &mut Context<State>, item: Node) -> fmt::Result {
    let NodeValue::TaskItem(task) = &item.data().value else { return Ok(()) };
    let checked = if task.symbol.is_some() { "checked=\"\" " } else { "" };
    write!(out, "<input {checked}disabled=\"\" type=\"checkbox\"> ")
}

fn open_cell(out: &mut Context<State>) -> fmt::Result {
    let tag = if out.user.table.is_header { "th" } else { "td" };
    let style = match out.user.table.alignments.get(out.user.table.column) {
        Some(TableAlignment::Left) => " style=\"text-align:left\"",
        Some(TableAlignment::Center) => " style=\"text-align:center\"",
        Some(TableAlignment::Right) => " style=\"text-align:right\"",
        _ => "",
    };
    out.user.table.column += 1;
    out.cr()?;
    write!(out, "<{tag}{style}>")
}
