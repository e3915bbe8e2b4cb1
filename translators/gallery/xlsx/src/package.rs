//! The XML parts of a workbook's zip archive. Times, attributes and other fields that no cell depends on are not looked at.

use std::borrow::Cow;
use std::collections::HashMap;
use std::fs::File;
use std::io::{self, BufReader, Read, Seek, SeekFrom};

use quick_xml::encoding::DecodingReader;
use quick_xml::escape::unescape;
use quick_xml::events::{BytesStart, Event};
use rawzip::{ReaderAt, ZipArchive, ZipArchiveEntryWayfinder, ZipLocator};

/// A record's name, extra fields and comment have up to 64 KiB each.
const RECORD_BYTES_MAX: usize = 256 * 1024;

pub type Parsed<T> = Result<T, Box<dyn std::error::Error>>;

pub struct Package<'a> {
    zip: ZipArchive<Input<'a>>,
    /// The place and the compression method of each.
    parts: HashMap<String, (ZipArchiveEntryWayfinder, u16)>,
}

struct Input<'a>(&'a File);

impl ReaderAt for Input<'_> {
    fn read_at(&self, into: &mut [u8], offset: u64) -> io::Result<usize> {
        let mut file = self.0;
        file.seek(SeekFrom::Start(offset))?;
        file.read(into)
    }
}

/// Names are without their prefixes.
pub enum Xml<'a> {
    Open(&'a str, &'a BytesStart<'a>),
    Text(&'a str),
    Close(&'a str),
}

impl<'a> Package<'a> {
    pub fn open(input: &'a File) -> Parsed<Self> {
        let mut buffer = vec![0; RECORD_BYTES_MAX];
        let zip = ZipLocator::new()
            .locate_in_reader(Input(input), &mut buffer, input.metadata()?.len())
            .map_err(|(_, error)| error)?;
        let mut parts = HashMap::new();
        let mut records = zip.entries(&mut buffer);
        while let Some(record) = records.next_entry()? {
            let name = part_name("", &String::from_utf8_lossy(record.file_path().as_bytes()));
            parts.insert(name, (record.wayfinder(), record.compression_method().as_u16()));
        }
        Ok(Self { zip, parts })
    }

    pub fn has(&self, part: &str) -> bool {
        self.parts.contains_key(part)
    }

    pub fn walk(&self, part: &str, mut each: impl FnMut(Xml) -> Parsed<()>) -> Parsed<()> {
        let (place, method) = self.parts.get(part).ok_or_else(|| format!("it lacks {part}"))?;
        let entry = self.zip.get_entry(*place)?;
        let unpacked: Box<dyn Read> = match method {
            0 => Box::new(entry.reader()),
            8 => Box::new(flate2::read::DeflateDecoder::new(entry.reader())),
            _ => {
                return Err(format!(
                    "{part} is packed by method {method}, and a workbook allows only deflate"
                )
                .into());
            }
        };
        let checked: Box<dyn Read> = Box::new(entry.verifying_reader(unpacked));
        let mut reader = quick_xml::Reader::from_reader(DecodingReader::new(BufReader::new(checked)));
        reader.config_mut().expand_empty_elements = true;
        let (mut buffer, mut depth) = (Vec::new(), 0);
        loop {
            buffer.clear();
            match reader.read_event_into(&mut buffer)? {
                Event::Start(tag) => {
                    depth += 1;
                    each(Xml::Open(tag.local_name().as_ref(), &tag))?
                }
                Event::End(tag) => {
                    depth -= 1;
                    each(Xml::Close(tag.local_name().as_ref()))?
                }
                Event::Text(text) => each(Xml::Text(&text.xml10_content()))?,
                Event::CData(text) => each(Xml::Text(&text.xml10_content()))?,
                Event::GeneralRef(name) => each(Xml::Text(&unescape(&format!("&{};", &*name))?))?,
                Event::Decl(head) if let Some(encoding) = head.encoder().filter(|it| it.is_single_byte()) => {
                    reader.get_mut().set_encoding(encoding)
                }
                Event::Eof if depth > 0 => return Err(format!("{part} is cut off").into()),
                Event::Eof => return Ok(()),
                _ => {}
            }
        }
    }

    /// Some attributes of all elements with that name. A missing part has none.
    pub fn elements<const N: usize>(
        &self,
        part: &str,
        element: &str,
        names: [&str; N],
    ) -> Parsed<Vec<[String; N]>> {
        let mut found = Vec::new();
        if self.has(part) {
            self.walk(part, |xml| {
                if let Xml::Open(name, tag) = xml
                    && name == element
                {
                    found.push(attributes(tag, names)?.map(String::from));
                }
                Ok(())
            })?;
        }
        Ok(found)
    }
}

/// A missing one is empty.
pub fn attributes<'a, const N: usize>(tag: &'a BytesStart, names: [&str; N]) -> Parsed<[Cow<'a, str>; N]> {
    let mut values = names.map(|_| Cow::from(""));
    for attribute in tag.attributes().with_checks(false) {
        let attribute = attribute?;
        let name = attribute.key.local_name();
        if let Some(at) = names.iter().position(|wanted| *wanted == name.as_ref())
            && attribute.key.as_namespace_binding().is_none()
        {
            values[at] = attribute.normalized_value(quick_xml::XmlVersion::Implicit1_0)?;
        }
    }
    Ok(values)
}

/// The part that a path names from a folder. Case does not count.
pub fn part_name(folder: &str, path: &str) -> String {
    let mut names = Vec::new();
    for name in folder.split('/').filter(|_| !path.starts_with('/')).chain(path.split(['/', '\\'])) {
        match name {
            "" | "." => {}
            ".." => drop(names.pop()),
            _ => names.push(name),
        }
    }
    names.join("/").replace("%20", " ").to_ascii_lowercase()
}
