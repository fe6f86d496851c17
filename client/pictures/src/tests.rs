//! Tests with files as scanners, phones and PDF programs write them.

#![allow(clippy::unwrap_used, reason = "test code")]

use super::*;
use image::codecs::png::PngEncoder;
use image::metadata::Orientation;
use image::{DynamicImage, ExtendedColorType, ImageEncoder as _};
use lopdf::{EncryptionState, EncryptionVersion, Object, Permissions, Stream, dictionary};
use std::io::Cursor;
use tiff::encoder::{TiffEncoder, colortype};
use tiff::tags::Tag;

const PLACE: &[u8] = b"+42.5000+074.5000";
const PAGE: lopdf::ObjectId = (3, 0);

fn contains(file: &[u8], part: &[u8]) -> bool {
    file.windows(part.len()).any(|window| window == part)
}

/// Prepares a file of one page, and checks that preparing the result changes nothing.
fn prepare_once(file: &[u8]) -> Vec<u8> {
    let mut pages = prepare_pages(file).unwrap();
    assert_eq!(prepare_pages(&pages[0]).unwrap(), pages);
    pages.remove(0)
}

/// Returns a photograph that has its place both in its EXIF data and in an appended video.
fn motion_photo(stray_bytes: &[u8]) -> Vec<u8> {
    [b"\xff\xd8\xff\xe1\0\x19Exif\0\0", PLACE, stray_bytes, &samples::jpeg("sheet")[2..], b"ftypmp42", PLACE].concat()
}

fn pdf_with(key: &str, stream: Stream) -> lopdf::Document {
    let mut pdf = lopdf::Document::load_mem(samples::pdf("scan").as_bytes()).unwrap();
    let id = pdf.add_object(stream);
    pdf.get_dictionary_mut(PAGE).unwrap().set(key, id);
    pdf
}

fn pdf_with_photo(photo: Vec<u8>) -> lopdf::Document {
    pdf_with("Thumb", Stream::new(dictionary! { "Subtype" => "Image", "Filter" => "DCTDecode" }, photo))
}

fn save(mut pdf: lopdf::Document) -> Vec<u8> {
    let mut file = Vec::new();
    pdf.save_to(&mut file).unwrap();
    file
}

fn lock(mut pdf: lopdf::Document, user_password: &str) -> Vec<u8> {
    pdf.trailer.set("ID", vec![Object::string_literal("id"); 2]);
    let permissions = Permissions::PRINTABLE;
    let version =
        EncryptionVersion::V2 { document: &pdf, owner_password: "owner", user_password, key_length: 128, permissions };
    let state = EncryptionState::try_from(version).unwrap();
    pdf.encrypt(&state).unwrap();
    save(pdf)
}

/// Returns a black pixel to the left of a white one, with a tag that turns them clockwise.
fn sideways_png() -> Vec<u8> {
    let mut file = Vec::new();
    let mut encoder = PngEncoder::new(&mut file);
    encoder
        .set_exif_metadata([b"MM\0\x2a\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0\x06\0\0\0\0\0\0", PLACE].concat())
        .unwrap();
    encoder.write_image(&[0, 255], 2, 1, ExtendedColorType::L8).unwrap();
    file
}

fn tiff_with_shades(shades: impl IntoIterator<Item = u8>) -> Vec<u8> {
    let mut file = Cursor::new(Vec::new());
    let mut encoder = TiffEncoder::new(&mut file).unwrap();
    for shade in shades {
        let mut page = encoder.new_image::<colortype::Gray8>(16, 8).unwrap();
        page.encoder().write_tag(Tag::Orientation, 6_u16).unwrap();
        page.write_data(&[shade; 16 * 8]).unwrap();
    }
    file.into_inner()
}

/// Returns one row of a black and white scan, with the lowest bit first and zero for white.
fn fax_tiff(width: u32, compression: u32) -> Vec<u8> {
    let tags = [(256_u16, width), (257, 1), (259, compression), (262, 0), (266, 2), (273, 8), (278, 1), (279, 2)];
    let entries = tags.map(|(tag, value)| [&tag.to_le_bytes()[..], b"\x04\0\x01\0\0\0", &value.to_le_bytes()].concat());
    [&b"II*\0\x0a\0\0\0\x03\x02\x08\0"[..], &entries.concat(), &[0; 4]].concat()
}

/// Returns a grey scan of 64 by 32 pixels, whose only strip is this JPEG image.
fn tiff_with_jpeg(jpeg: &[u8]) -> Vec<u8> {
    let length = jpeg.len() as u32;
    let tags = [(256_u16, 64), (257, 32), (258, 8), (259, 7), (262, 1), (273, 8), (278, 32), (279, length)];
    let entries = tags.map(|(tag, value)| [&tag.to_le_bytes()[..], b"\x04\0\x01\0\0\0", &value.to_le_bytes()].concat());
    [b"II*\0", &(8 + length).to_le_bytes(), jpeg, &[8, 0], &entries.concat(), &[0; 4]].concat()
}

#[test]
fn jpeg_keeps_only_its_pixels_even_with_stray_bytes() {
    for stray_bytes in [&[][..], &[0; 3]] {
        assert_eq!(prepare_once(&motion_photo(stray_bytes)), samples::jpeg("sheet"));
    }
}

#[test]
fn png_is_turned_upright() {
    let page = prepare_once(&sideways_png());
    let image = image::load_from_memory(&page).unwrap();
    assert_eq!((image.width(), image.as_bytes()), (1, &[0, 255][..]));
    assert!(!contains(&page, PLACE));
}

#[test]
fn tiff_becomes_one_upright_image_for_each_different_page() {
    let describe = |page: &Vec<u8>| {
        let image = image::load_from_memory(page).unwrap();
        (image.width(), image.height(), image.as_bytes()[0] / 10)
    };
    let pages = prepare_pages(&tiff_with_shades([45, 255, 125, 255])).unwrap();
    assert_eq!(pages.iter().map(describe).collect::<Vec<_>>(), [(8, 16, 4), (8, 16, 25), (8, 16, 12)]);
    let fax = image::load_from_memory(&prepare_once(&fax_tiff(10, 1))).unwrap();
    assert_eq!(fax.as_bytes(), [0, 0, 255, 255, 255, 255, 255, 255, 255, 0]);
}

#[test]
fn photograph_in_a_plain_wrapped_or_locked_pdf_loses_its_place() {
    let photo = motion_photo(b"");
    let filters = vec![Object::from("ASCIIHexDecode"), Object::from("DCTDecode")];
    let hex = photo.iter().flat_map(|byte| format!("{byte:02x}").into_bytes()).collect();
    let wrapped = pdf_with("Thumb", Stream::new(dictionary! { "Filter" => filters }, hex));
    for file in [save(wrapped), save(pdf_with_photo(photo.clone())), lock(pdf_with_photo(photo), "")] {
        let page = prepare_once(&file);
        assert!(contains(&page, &samples::jpeg("sheet")) && !contains(&page, PLACE));
    }
}

#[test]
fn pdf_loses_compressed_locations_attachments_and_trailers() {
    let mut properties = Stream::new(dictionary! { "Type" => "Metadata" }, b"<exif:GPSLatitude>42.5".repeat(9));
    properties.compress().unwrap();
    let compressed = properties.content.clone();
    assert!(!contains(&prepare_once(&save(pdf_with("Metadata", properties))), &compressed));
    let attached = save(pdf_with("AF", Stream::new(dictionary! {}, PLACE.to_vec())));
    let boxes = [b"\0\0\0\x19uuid", PLACE, b"\0\0\0\0jp2cpixels"].concat();
    let compact = save(pdf_with("Thumb", Stream::new(dictionary! { "Filter" => "JPXDecode" }, boxes)));
    for file in [attached, compact, [samples::pdf("scan").as_bytes(), PLACE].concat()] {
        assert!(!contains(&prepare_once(&file), PLACE));
    }
}

#[test]
fn clean_pdf_keeps_its_bytes() {
    let title = Stream::new(dictionary! { "Type" => "Metadata" }, b"<dc:title>Decision</dc:title>".to_vec());
    for file in [save(pdf_with("Metadata", title)), save(pdf_with_photo(samples::jpeg("sheet")))] {
        assert_eq!(prepare_once(&file), file);
    }
}

fn pdf_with_properties(xml: &str) -> lopdf::Document {
    pdf_with("Metadata", Stream::new(dictionary! { "Type" => "Metadata" }, xml.into()))
}

fn sign(mut pdf: lopdf::Document) -> Vec<u8> {
    pdf.get_dictionary_mut(PAGE).unwrap().set("V", dictionary! { "ByteRange" => vec![Object::from(0); 4] });
    save(pdf)
}

#[test]
fn signed_pdf_without_a_location_keeps_its_bytes() {
    let mut edited = pdf_with_photo(samples::jpeg("sheet"));
    edited.get_dictionary_mut(PAGE).unwrap().set("PieceInfo", dictionary! {});
    let properties = [
        "<dc:title>On the allocation of seats</dc:title>",
        "<d dc:title='On the location of polling station 3'>GPS</d>",
        "<d xmlns:photoshop='p' photoshop:ColorMode='3'><pdfx:Allocation>1</pdfx:Allocation></d>",
    ];
    for file in properties.map(pdf_with_properties).into_iter().chain([edited]).map(sign) {
        assert_eq!(prepare_once(&file), file);
    }
}

#[test]
fn signed_pdf_with_a_location_is_only_cleaned_on_request() {
    let place = std::str::from_utf8(PLACE).unwrap();
    let properties = [
        format!("<e:GPSLatitude>{place}</e:GPSLatitude>"),
        format!("<d Iptc4xmpCore:Location='{place}'/>"),
        format!("<d></unbalanced><geolocation>{place}"),
        format!("<x:xmpmeta><exif:MakerNote>{place}</exif:MakerNote></x:xmpmeta>"),
    ];
    let others = [pdf_with_photo(motion_photo(b"")), pdf_with("AF", Stream::new(dictionary! {}, PLACE.to_vec()))];
    let appended = [&sign(pdf_with_properties(""))[..], PLACE].concat();
    for file in properties.iter().map(|xml| pdf_with_properties(xml)).chain(others).map(sign).chain([appended]) {
        assert_eq!(prepare_pages(&file), Err(PictureError::Signed));
        assert!(!contains(&prepare_once(&rewrite_pdf(&file).unwrap()), PLACE));
    }
}

#[test]
fn jpeg_with_missing_or_garbled_data_is_refused() {
    let photo = samples::jpeg("sheet");
    prepare_once(&tiff_with_jpeg(&photo));
    let (start, end) = photo.split_at(photo.len() - 30);
    for damaged in [[start, b"\xff\xd9"].concat(), [start, &b"\xff\0".repeat(8), &end[16..]].concat()] {
        assert_eq!(prepare_pages(&damaged), Err(DAMAGED));
        assert_eq!(prepare_pages(&tiff_with_jpeg(&damaged)), Err(DAMAGED));
        assert_eq!(prepare_pages(&save(pdf_with_photo(damaged))), Err(DAMAGED));
    }
}

#[test]
fn every_orientation_is_encoded_like_a_turned_copy() {
    let colours = image::RgbImage::from_fn(24, 10, |x, y| image::Rgb([10 * x as u8, 25 * y as u8, 0]));
    let colours = DynamicImage::from(colours);
    for image in [colours.grayscale(), colours] {
        for orientation in (1..=8).filter_map(Orientation::from_exif) {
            let mut turned = image.clone();
            turned.apply_orientation(orientation);
            let mut expected = Vec::new();
            turned.write_with_encoder(image::codecs::jpeg::JpegEncoder::new_with_quality(&mut expected, 80)).unwrap();
            assert!(
                encode::encode(image.clone(), orientation, encode::Encoding::Lossy) == Ok(expected),
                "{orientation:?}"
            );
        }
    }
}

/// Returns a sideways PNG file that has the header of a large image, but hardly any pixels.
fn large_png_header(side: u32, depth: png::BitDepth) -> Vec<u8> {
    let mut file = Vec::new();
    let mut encoder = png::Encoder::new(&mut file, side, side);
    encoder.set_color(png::ColorType::Rgba);
    encoder.set_depth(depth);
    let mut writer = encoder.write_header().unwrap();
    writer
        .write_chunk(png::chunk::eXIf, b"MM\0\x2a\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0\x06\0\0\0\0\0\0")
        .unwrap();
    writer.write_chunk(png::chunk::IDAT, b"\x78\x9c").unwrap();
    drop(writer);
    file
}

/// The files have no pixels, so any attempt to decode them fails as damage.
#[test]
fn memory_is_limited_in_bytes_before_decoding() {
    assert_eq!(prepare_pages(&large_png_header(7_000, png::BitDepth::Eight)), Err(DAMAGED));
    assert_eq!(prepare_pages(&large_png_header(7_000, png::BitDepth::Sixteen)), Err(PictureError::TooMuchMemory));
    assert_eq!(prepare_image(&large_png_header(7_000, png::BitDepth::Eight)), Err(PictureError::TooMuchMemory));

    let mut jpeg = samples::jpeg("sheet");
    let frame = jpeg.windows(2).position(|marker| marker == b"\xff\xc0").unwrap();
    jpeg[frame + 5..frame + 9].copy_from_slice(&[0x20, 0, 0x20, 0]);
    assert_eq!(prepare_image(&jpeg), Err(DAMAGED));
    // A progressive image keeps all its coefficients. Its first scan has only the first of each block.
    let scan = jpeg.windows(2).position(|marker| marker == b"\xff\xda").unwrap();
    jpeg[frame + 1] = 0xc2;
    jpeg[scan + 8] = 0;
    assert_eq!(prepare_image(&jpeg), Err(PictureError::TooMuchMemory));
}

#[test]
fn file_that_cannot_be_published_gets_its_reason() {
    let photo = samples::jpeg("sheet");
    let pdf = save(pdf_with_photo(photo.clone()));
    let inline = Stream::new(dictionary! {}, [&b"BI /W 64 /H 32 /F /DCT ID "[..], &motion_photo(b""), b" EI"].concat());
    let without_tables =
        b"\xff\xd8\xff\xc0\0\x0b\x08\0\x10\0\x10\x01\x01\x11\0\xff\xda\0\x08\x01\x01\0\0\x3f\0..\xff\xd9";
    let cases = [
        (pdf[..pdf.len() / 2].to_vec(), DAMAGED),
        (photo[..photo.len() - 9].to_vec(), DAMAGED),
        (without_tables.to_vec(), DAMAGED),
        (lock(pdf_with_photo(photo), "secret"), PictureError::Password),
        (save(pdf_with("Contents", inline)), PictureError::UncheckedPdf),
        (b"\0\0\0\x18ftypheic\0\0\0\0mif1heic".to_vec(), PictureError::Heic),
        (fax_tiff(10, 6), PictureError::UnsupportedTiff),
        (fax_tiff(1 << 30, 1), DocumentError::TooManyPixels.into()),
        (tiff_with_shades((0..17).map(|page| page * 10)), DocumentError::PageCount.into()),
    ];
    for (index, (file, reason)) in cases.into_iter().enumerate() {
        assert_eq!(prepare_file(&file), Err(reason), "case {index}");
    }
}

#[test]
fn size_limit_covers_all_pages_together() {
    let pages = [1, 2].map(|byte| save(pdf_with("Thumb", Stream::new(dictionary! {}, vec![byte; FILE_BYTES_MAX / 2]))));
    assert!(prepare_file(&pages[0]).is_ok());
    assert_eq!(prepare_document(&pages.each_ref().map(|page| NewPage::main(page))), Err(TOO_LARGE));
    let photo = samples::jpeg("sheet");
    let padded = [&photo[..photo.len() - 2], &vec![0; FILE_BYTES_MAX / 2], b"\xff\xd9"].concat();
    assert_eq!(prepare_document(&[NewPage::main(&pages[0]), NewPage::main(&padded)]), Err(TOO_LARGE));
}

#[test]
fn damaged_file_is_refused_or_yields_pages_that_are_final() {
    let mut accepted = 0;
    for file in [motion_photo(b""), sideways_png(), fax_tiff(10, 1), save(pdf_with_photo(motion_photo(b"")))] {
        for (at, mask) in (0..file.len()).flat_map(|at| [(at, 1), (at, 0x80)]) {
            let mut damaged = file.clone();
            damaged[at] ^= mask;
            for page in prepare_pages(&damaged).unwrap_or_default() {
                assert!(prepare_pages(&page) == Ok(vec![page]), "byte {at} of {}, mask {mask}", file.len());
                accepted += 1;
            }
        }
    }
    assert!(accepted > 500, "{accepted}");
}
