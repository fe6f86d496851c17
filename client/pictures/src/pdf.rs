//! Opens a PDF file, and removes what could locate its maker: the metadata of its images, and attached files.
//!
//! A file that has none of these keeps its bytes. Any other is written again from its parsed objects, which also drops
//! earlier revisions and a lock against editing. That would break an electronic signature, which covers exact bytes
//! (ISO 32000-1 §12.8.1). So a signed file either keeps its bytes or is refused, until a person decides otherwise.

use crate::memory::MemoryLimit;
use crate::properties::Disclosure;
use crate::raster::{JpegImage, split_jpeg};
use crate::{DAMAGED, PictureError, TOO_LARGE};
use img_parts::ImageICC as _;
use img_parts::jpeg::{JpegSegment, markers};
use lopdf::{Dictionary, Document, LoadOptions, Object, ObjectId, Stream};
use std::cell::Cell;
use std::collections::BTreeSet;
use tamga_ledger::documents::{FILE_BYTES_MAX, remove_metadata};

/// The most that a file's compressed objects may expand to. Once parsed, they take up to sixty times as much memory.
const OBJECT_BYTES_MAX: usize = 4 << 20;
/// The most that all other inspected streams may expand to.
const STREAM_BYTES_MAX: usize = 64 << 20;
/// The keys of attached files, videos, map coordinates and editors' private data. No page needs them.
const PRIVATE_KEYS: [(&str, Disclosure); 7] = [
    ("EF", Disclosure::Place),
    ("AF", Disclosure::Place),
    ("EmbeddedFiles", Disclosure::Place),
    ("RichMediaContent", Disclosure::Place),
    ("LGIDict", Disclosure::Place),
    ("GPTS", Disclosure::Place),
    ("PieceInfo", Disclosure::Equipment),
];

thread_local! {
    /// The unused part of `OBJECT_BYTES_MAX`, or `None` once it is exceeded. The parser's filter cannot capture state.
    static OBJECT_BYTES_LEFT: Cell<Option<usize>> = const { Cell::new(None) };
}

pub(crate) fn prepare(bytes: &[u8]) -> Result<Vec<u8>, PictureError> {
    let (pdf, Cleaner { removed, is_signed, .. }) = open_and_clean(bytes)?;
    let is_irregular = pdf.xref_recovery.is_some() || !bytes.trim_ascii_end().ends_with(b"%%EOF");
    if is_signed {
        // Nodes refuse a file that `remove_metadata` would change.
        let can_stay = removed < Disclosure::Place && !is_irregular && remove_metadata(bytes)? == bytes;
        return if can_stay { Ok(bytes.to_vec()) } else { Err(PictureError::Signed) };
    }
    // The parser sees only the last revision. Signing adds a revision too, but replaces no picture.
    if removed == Disclosure::Nothing && pdf.revision_count() <= 1 && !is_irregular && !pdf.was_encrypted() {
        return Ok(remove_metadata(bytes)?);
    }
    save(pdf)
}

/// Cleans a file and writes it again, even if it is signed.
pub(crate) fn rewrite(bytes: &[u8]) -> Result<Vec<u8>, PictureError> {
    save(open_and_clean(bytes)?.0)
}

fn open_and_clean(bytes: &[u8]) -> Result<(Document, Cleaner), PictureError> {
    if bytes.len() > FILE_BYTES_MAX {
        return Err(TOO_LARGE);
    }
    let mut pdf = open(bytes)?;
    let mut cleaner = Cleaner { bytes_left: STREAM_BYTES_MAX, removed: Disclosure::Nothing, is_signed: false };
    cleaner.clean_document(&mut pdf)?;
    Ok((pdf, cleaner))
}

fn save(mut pdf: Document) -> Result<Vec<u8>, PictureError> {
    let mut clean = Document::with_version(pdf.version);
    clean.trailer.set("Root", pdf.trailer.remove(b"Root").ok_or(DAMAGED)?);
    clean.objects = pdf.objects;
    clean.prune_objects();
    clean.renumber_objects();
    let mut file = Vec::new();
    clean.save_to(&mut file).map_err(|_| DAMAGED)?;
    Ok(remove_metadata(&file)?)
}

/// Parses a file, and checks that all its pages are there.
fn open(bytes: &[u8]) -> Result<Document, PictureError> {
    OBJECT_BYTES_LEFT.set(Some(OBJECT_BYTES_MAX));
    let options =
        LoadOptions { max_decompressed_size: Some(OBJECT_BYTES_MAX), ..LoadOptions::with_filter(limit_objects) };
    let mut pdf = match Document::load_mem_with_options(bytes, options) {
        _ if OBJECT_BYTES_LEFT.get().is_none() => return Err(PictureError::UncheckedPdf),
        Ok(pdf) if !pdf.is_encrypted() => pdf,
        Ok(_) | Err(lopdf::Error::InvalidPassword) => return Err(PictureError::Password),
        Err(_) => return Err(DAMAGED),
    };
    // An intact file may refer to deleted objects. In one that needed repair, they have been cut off.
    let ids: BTreeSet<ObjectId> = pdf.objects.keys().copied().collect();
    let lacks_objects = Cell::new(false);
    pdf.traverse_objects(|object| {
        if object.as_reference().is_ok_and(|id| !ids.contains(&id)) {
            lacks_objects.set(true);
            *object = Object::Null;
        }
    });
    let tree = pdf.catalog().and_then(|catalog| pdf.get_dict_in_dict(catalog, b"Pages"));
    let stated = tree.and_then(|tree| tree.get_deref(b"Count", &pdf)).and_then(Object::as_i64).map_err(|_| DAMAGED)?;
    let lacks_pages = (pdf.page_iter().count() as i64) < stated.max(1);
    if lacks_pages || (lacks_objects.get() && pdf.xref_recovery.is_some()) { Err(DAMAGED) } else { Ok(pdf) }
}

/// Drops streams of compressed objects once they exceed `OBJECT_BYTES_MAX` together.
fn limit_objects(id: ObjectId, object: &mut Object) -> Option<(ObjectId, Object)> {
    if let Ok(stream) = object.as_stream()
        && stream.dict.has_type(b"ObjStm")
    {
        let left = OBJECT_BYTES_LEFT.take()?;
        OBJECT_BYTES_LEFT.set(left.checked_sub(stream.decompressed_content_with_limit(left).ok()?.len()));
    }
    Some((id, object.clone()))
}

/// The state of one pass over a file's objects.
struct Cleaner {
    /// The unused part of `STREAM_BYTES_MAX`.
    bytes_left: usize,
    /// The most that the removed parts revealed.
    removed: Disclosure,
    is_signed: bool,
}

impl Cleaner {
    fn note(&mut self, disclosure: Disclosure) {
        self.removed = self.removed.max(disclosure);
    }

    fn clean_document(&mut self, pdf: &mut Document) -> Result<(), PictureError> {
        let info = pdf.get_dict_in_dict(&pdf.trailer, b"Info");
        info.into_iter().flatten().for_each(|(key, _)| self.note(Disclosure::from_name(key)));
        let contents: BTreeSet<_> = pdf.page_iter().flat_map(|page| pdf.get_page_contents(page)).collect();
        for id in pdf.objects.keys().copied().collect::<Vec<_>>() {
            let Some(mut object) = pdf.objects.remove(&id) else { continue };
            if let Object::Stream(stream) = &mut object {
                resolve_references(&mut stream.dict, pdf);
                self.clean_stream(stream, contents.contains(&id))?;
            }
            self.remove_private_keys(&mut object);
            pdf.objects.insert(id, object);
        }
        Ok(())
    }

    /// Cleans an object and those nested in it. The parser limits their depth.
    fn remove_private_keys(&mut self, object: &mut Object) {
        match object {
            Object::Array(items) => items.iter_mut().for_each(|item| self.remove_private_keys(item)),
            Object::Dictionary(dict) | Object::Stream(Stream { dict, .. }) => {
                self.is_signed |= dict.has(b"ByteRange");
                for (key, disclosure) in PRIVATE_KEYS {
                    if dict.remove(key.as_bytes()).is_some() {
                        self.note(disclosure);
                    }
                }
                // Its content decides whether the file is written again.
                dict.remove(b"Metadata");
                dict.iter_mut().for_each(|(_, value)| self.remove_private_keys(value));
            }
            _ => {}
        }
    }

    fn clean_stream(&mut self, stream: &mut Stream, is_page_content: bool) -> Result<(), PictureError> {
        let filters = match stream.dict.get(b"Filter") {
            Err(_) | Ok(Object::Null) => Vec::new(),
            Ok(_) => stream.filters().map_err(|_| PictureError::UncheckedPdf)?,
        };
        let subtype = stream.dict.get(b"Subtype").and_then(Object::as_name).unwrap_or_default();
        if let Some((&format @ (b"DCTDecode" | b"DCT" | b"JPXDecode"), outer)) = filters.split_last() {
            let image = self.decode(stream, outer)?;
            let clean =
                if format == b"JPXDecode" { clean_jpeg_2000(&image)? } else { clean_jpeg(&image, &stream.dict)? };
            let format = Object::Name(format.to_vec());
            if let Some(clean) = clean {
                replace_image(stream, format, clean);
                self.note(Disclosure::Place);
            }
        } else if subtype == b"XML" || stream.dict.has_type(b"Metadata") {
            let xml = self.decode(stream, &filters)?;
            self.note(Disclosure::from_xml(&xml));
        } else if is_page_content || subtype == b"Form" || stream.dict.has(b"PatternType") {
            // The parser cannot take a JPEG image out from between drawing instructions.
            let content = self.decode(stream, &filters)?;
            if content.split(|byte| *byte == b'/').skip(1).any(|name| name.starts_with(b"DCT")) {
                return Err(PictureError::UncheckedPdf);
            }
        }
        if stream.dict.has_type(b"EmbeddedFile") {
            stream.dict.remove(b"Type");
            self.note(Disclosure::Place);
        }
        Ok(())
    }

    /// Returns a stream's content after the given filters, which are the first of its own.
    fn decode(&mut self, stream: &Stream, filters: &[&[u8]]) -> Result<Vec<u8>, PictureError> {
        let mut stream = stream.clone();
        if filters.is_empty() {
            return Ok(stream.content);
        }
        stream.dict.set("Filter", filters.iter().map(|name| Object::Name(name.to_vec())).collect::<Vec<_>>());
        let content = stream.decompressed_content_with_limit(self.bytes_left);
        let content = content.map_err(|_| PictureError::UncheckedPdf)?;
        self.bytes_left = self.bytes_left.saturating_sub(content.len());
        Ok(content)
    }
}

/// Replaces references with their values in the entries that say how a stream is encoded.
fn resolve_references(dict: &mut Dictionary, pdf: &Document) {
    let is_short = |value: &Object| value.as_i64().is_ok() || value.as_name().is_ok_and(|name| name.len() < 32);
    let is_short_list = |value: &Object| value.as_array().is_ok_and(|list| list.len() < 8 && list.iter().all(is_short));
    for key in ["Filter", "Subtype", "Height"] {
        let value = dict.get_deref(key.as_bytes(), pdf).ok();
        if let Some(value) = value.filter(|value| is_short(value) || is_short_list(value)).cloned() {
            dict.set(key, value);
        }
    }
}

fn replace_image(stream: &mut Stream, format: Object, image: Vec<u8>) {
    if let Ok(Object::Array(parameters)) = stream.dict.get(b"DecodeParms") {
        let own = parameters.last().cloned().unwrap_or(Object::Null);
        stream.dict.set("DecodeParms", own);
    }
    stream.dict.set("Filter", format);
    stream.set_content(image);
}

/// Returns an embedded JPEG image without its metadata and trailer, or `None` if it has neither.
fn clean_jpeg(image: &[u8], dict: &Dictionary) -> Result<Option<Vec<u8>>, PictureError> {
    let mut jpeg = split_jpeg(image.trim_ascii())?;
    // A colour profile alone is no reason to break a signature.
    jpeg.set_icc_profile(None);
    // A sheet feeder writes the header before it knows the page's length.
    let height = dict.get(b"Height").and_then(Object::as_i64).ok().and_then(|height| u16::try_from(height).ok());
    let mut is_height_stated = true;
    for frame in jpeg.segments_mut().iter_mut().filter(|segment| segment.marker() == markers::SOF0) {
        let mut header = frame.contents().to_vec();
        if let Some((stated, height)) = header.get_mut(1..3).zip(height)
            && matches!(*stated, [0, 0] | [0xff, _])
        {
            is_height_stated = false;
            stated.copy_from_slice(&height.to_be_bytes());
            *frame = JpegSegment::new_with_contents(markers::SOF0, header.into());
        }
    }
    let whole = jpeg.encoder().bytes();
    let clean = remove_metadata(&whole)?;
    let opened = JpegImage::open(&clean)?;
    // If the header states more rows than the page shows, the rest may be missing.
    if height.is_none_or(|height| u32::from(height) == opened.dimensions.1) && is_height_stated {
        opened.check(image.len(), MemoryLimit::LOCAL)?;
    }
    Ok((clean != whole[..]).then_some(clean))
}

/// Returns a JPEG 2000 image with only the boxes that a viewer needs, or `None` if it has no others. Scanners use this
/// format for their "compact PDF".
fn clean_jpeg_2000(image: &[u8]) -> Result<Option<Vec<u8>>, PictureError> {
    let is_bare_code_stream = image.starts_with(b"\xff\x4f");
    if is_bare_code_stream {
        return Ok(None);
    }
    let mut clean = Vec::new();
    let mut rest = image;
    while let Some(length) = rest.first_chunk().copied().map(u32::from_be_bytes) {
        let length = if length == 0 { rest.len() } else { length as usize };
        let part = rest.split_off(..length).filter(|part| part.len() >= 8).ok_or(PictureError::UncheckedPdf)?;
        if matches!(&part[4..8], b"jP  " | b"ftyp" | b"rreq" | b"jp2h" | b"jpch" | b"jplh" | b"jp2c") {
            clean.extend_from_slice(part);
        }
    }
    Ok((clean.len() + rest.len() < image.len()).then_some(clean))
}
