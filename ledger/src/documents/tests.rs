//! Tests of file types, metadata removal and page lists. `ledger/tests` has those that need a ledger.

use super::access::WRAPPED_KEY_BYTES;
use super::*;
use rand_chacha::ChaCha8Rng;
use rand_core::{Rng as _, SeedableRng as _};

fn segment(marker: u8, payload: &[u8]) -> Vec<u8> {
    [&[0xff, marker][..], &(payload.len() as u16 + 2).to_be_bytes(), payload].concat()
}

/// Returns a JPEG container of 16 × 16 pixels, with `extra` before its frame and `data` as its compressed image.
fn jpeg(extra: &[u8], data: &[u8]) -> Vec<u8> {
    let frame = segment(0xc0, &[8, 0, 16, 0, 16, 1, 1, 0x11, 0]);
    [b"\xff\xd8", extra, &frame, &segment(0xda, &[1, 1, 0, 0, 63, 0]), data, b"\xff\xd9"].concat()
}

/// Returns a phone's EXIF segment in little-endian order: a camera model, a rotation and a place.
fn exif() -> Vec<u8> {
    let model = b"\x10\x01\x02\0\x04\0\0\0Pix\0";
    let orientation = b"\x12\x01\x03\0\x01\0\0\0\x06\0\0\0";
    segment(0xe1, &[&b"Exif\0\0II\x2a\0\x08\0\0\0\x02\0"[..], model, orientation, b"\0\0\0\0GPS 42.87N"].concat())
}

fn png(width: u32, extra: &[u8]) -> Vec<u8> {
    let header = [&width.to_be_bytes()[..], &width.to_be_bytes(), &[8, 0, 0, 0, 0]].concat();
    [b"\x89PNG\r\n\x1a\n", &chunk(b"IHDR", &header)[..], extra, &chunk(b"IDAT", b"pixels"), &chunk(b"IEND", b"")]
        .concat()
}

fn chunk(name: &[u8; 4], data: &[u8]) -> Vec<u8> {
    [&(data.len() as u32).to_be_bytes()[..], name, data, &[0; 4]].concat()
}

fn pdf() -> Vec<u8> {
    let packet = b"<x:xmpmeta><exif:GPSLatitude>42.87N</exif:GPSLatitude></x:xmpmeta>";
    [&b"%PDF-1.7\nstream\r\n"[..], &jpeg(&exif(), b"pixels"), b"\nendstream\n", packet, b"\n%%EOF"].concat()
}

fn contains(file: &[u8], text: &str) -> bool {
    file.windows(text.len()).any(|window| window == text.as_bytes())
}

#[test]
fn photograph_loses_its_place_camera_and_trailer_but_keeps_its_rotation() {
    let data = b"pixels\xff\0\xff\xd0more";
    let extra = [exif(), segment(0xfe, b"by Aibek"), segment(0xe2, b"ICC_PROFILE Pix")].concat();
    let photograph = [&jpeg(&extra, data)[..], b"a video"].concat();
    let rotation = b"Exif\0\0MM\0\x2a\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0\x06\0\0\0\0\0\0";
    let clean = remove_metadata(&photograph).unwrap();
    assert_eq!(clean, jpeg(&segment(0xe1, rotation), data));
    assert_eq!(check_clean(&photograph), Err(DocumentError::Metadata));
    assert_eq!(check_clean(&clean), Ok(()));
    assert_eq!(Document::from_file(&photograph).unwrap().digest(), digest_file(&clean));
}

#[test]
fn png_and_pdf_files_lose_their_location_data() {
    let noted = png(16, &[chunk(b"eXIf", b"42.87N"), chunk(b"tEXt", b"Author\0Aibek")].concat());
    assert_eq!(remove_metadata(&noted).unwrap(), png(16, b""));
    let clean = remove_metadata(&pdf()).unwrap();
    assert_eq!(clean.len(), pdf().len(), "offsets in a PDF file must not move");
    assert!(!contains(&clean, "42.87N") && !contains(&clean, "Pix") && contains(&clean, "pixels"));
    let signed = b"%PDF-1.7\n<x:xmpmeta><dc:title>Decision</dc:title></x:xmpmeta>\n%%EOF";
    assert_eq!(check_clean(signed), Ok(()));
}

#[test]
fn web_pages_programs_and_oversized_files_are_refused() {
    let error = |bytes: &[u8]| Document::from_file(bytes).unwrap_err();
    for other in [&b""[..], b" \n<html><script>", b"\xef\xbb\xbf<svg>", b"MZ\x90\0", b"PK\x03\x04", b"GIF89a\x01\0"] {
        assert_eq!(error(other), DocumentError::Type, "{other:?}");
    }
    let image = jpeg(b"", b"pixels");
    assert_eq!(error(&image[..image.len() - 2]), DocumentError::Damaged);
    assert_eq!(error(&png(9_000, b"")), DocumentError::TooManyPixels);
    assert_eq!(error(&jpeg(b"", &vec![7; FILE_BYTES_MAX])), DocumentError::TooLarge { kib_max: 8_192 });
    assert_eq!(Document::from_pages(&[]), Err(DocumentError::PageCount));
    assert_eq!(Document::from_pages(&[NewPage::main(&image); 17]), Err(DocumentError::PageCount));
    assert_eq!(Document::from_pages(&[NewPage::main(&image); 2]), Err(DocumentError::RepeatedPage));
}

fn three_pages() -> Document {
    let report = NewPage { role: PageRole::ScannerReport, is_own_sheet: true, bytes: &png(16, b"") };
    Document::from_pages(&[NewPage::main(&jpeg(&exif(), b"pixels")), report, NewPage::main(&pdf())]).unwrap()
}

#[test]
fn page_list_names_every_page_and_survives_packing() {
    let document = three_pages();
    assert_eq!(read_pages(document.file(&document.digest()).unwrap()).unwrap(), document.pages());
    let described: Vec<_> = document.pages().iter().map(|page| (page.role, page.is_own_sheet, page.media)).collect();
    assert_eq!(
        described[1..],
        [(PageRole::ScannerReport, true, MediaType::Png), (PageRole::Main, false, MediaType::Pdf)]
    );
    assert!(document.files().all(|(digest, file)| digest == digest_file(file)) && document.files().count() == 4);
    let mut packed = document.to_bytes();
    assert_eq!(Document::from_bytes(&packed).unwrap(), document);
    *packed.last_mut().unwrap() ^= 1;
    assert_eq!(Document::from_bytes(&packed), Err(DocumentError::Damaged));
}

#[test]
fn mutated_files_never_panic_and_cleaning_them_is_idempotent() {
    let document = three_pages();
    let encrypted = EncryptedFile::encode_header(&[(crate::ids::KeyId([1; 16]), [2; WRAPPED_KEY_BYTES])]).unwrap();
    let list = document.file(&document.digest()).unwrap().to_vec();
    let seeds =
        [jpeg(&exif(), b"pixels"), png(16, b""), pdf(), list, document.to_bytes(), [encrypted, vec![3; 20]].concat()];
    let mut random = ChaCha8Rng::seed_from_u64(62);
    let mut accepted = 0;
    for mut file in seeds.iter().cycle().take(30_000).cloned() {
        for _ in 0..=random.next_u32() % 3 {
            let at = random.next_u32() as usize % file.len();
            match random.next_u32() % 8 {
                0 => file.truncate(at + 1),
                1 => file.insert(at, 0xff),
                2 => file[at] = 0,
                _ => file[at] = random.next_u32() as u8,
            }
        }
        let _ = (Document::from_bytes(&file), read_pages(&file));
        if let Ok(clean) = remove_metadata(&file) {
            assert_eq!(check_clean(&clean), Ok(()), "{file:?}");
            accepted += 1;
        }
    }
    assert!(accepted > 5_000, "{accepted}");
}
