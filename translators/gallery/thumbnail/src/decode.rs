//! Bytes to pixels. The size is checked before any pixel is decoded.

use std::io::Cursor;

use filter::{Failure, container};
use image::codecs::{jpeg::JpegDecoder, png::PngDecoder, webp::WebPDecoder};
use image::metadata::Orientation;
use image::{DynamicImage, GrayImage, ImageDecoder, ImageFormat, Limits, RgbImage, RgbaImage};
use jpeg_decoder::PixelFormat;
use moxcms::DataColorSpace;
use zune_jpeg::zune_core::{bytestream::ZCursor, colorspace::ColorSpace, options::DecoderOptions};

use crate::colours::Colours;

/// At up to 12 bytes each while they are decoded and converted, they fit the manifest's memory.
const PIXELS_MAX: u64 = 128_000_000;
/// A partly filled block at the edge becomes a whole pixel, which would distort a narrower picture.
const SCALED_SIDE_MIN: u32 = 64;
const METADATA_BYTES_MAX: u64 = 64 * 1024 * 1024;

pub struct Picture {
    pub format: ImageFormat,
    /// Its width and height in the file. `pixels` may be fewer.
    pub sides: (u32, u32),
    pub pixels: DynamicImage,
    pub orientation: Orientation,
    pub colours: Colours,
}

/// A large JPEG comes out smaller, but its longer side has at least `side_min` pixels.
pub fn decode(bytes: &[u8], side_min: u32) -> Result<Picture, Failure> {
    let format = image::guess_format(bytes).map_err(|_| unsupported(bytes, None))?;
    let input = Cursor::new(bytes);
    let mut decoder: Box<dyn ImageDecoder> = match format {
        ImageFormat::Jpeg if is_cut_off(bytes) => {
            return Err(Failure::input("The JPEG ends before its picture does"));
        }
        ImageFormat::Jpeg => Box::new(JpegDecoder::new(input).map_err(damaged)?),
        ImageFormat::Png => {
            // The decoder does not tell a size whose bytes overflow 32 bits.
            if let Some(([name, width, height], _)) = bytes.get(12..24).map(<[u8]>::as_chunks)
                && name == b"IHDR"
            {
                check_size((u32::from_be_bytes(*width), u32::from_be_bytes(*height)))?;
            }
            let mut limits = Limits::no_limits();
            limits.max_alloc = Some(METADATA_BYTES_MAX);
            Box::new(PngDecoder::with_limits(input, limits).map_err(damaged)?)
        }
        ImageFormat::WebP => Box::new(WebPDecoder::new(input).map_err(damaged)?),
        other => return Err(unsupported(bytes, Some(other))),
    };
    let sides = decoder.dimensions();
    check_size(sides)?;
    // Broken metadata is common, and viewers show the picture all the same.
    let orientation = decoder.orientation().unwrap_or(Orientation::NoTransforms);
    let inks = (format == ImageFormat::Jpeg).then(|| cmyk_decoder(bytes)).flatten();
    let space = match inks {
        Some(_) => DataColorSpace::Cmyk,
        None if decoder.color_type().has_color() => DataColorSpace::Rgb,
        None => DataColorSpace::Gray,
    };
    let colours = match decoder.icc_profile().ok().flatten() {
        Some(profile) => Colours::of_profile(profile, space),
        None if format == ImageFormat::Png => Colours::of_png(bytes),
        None => Colours::Srgb,
    };
    let pixels = if let Some(mut inks) = inks.filter(|_| colours.is_cmyk()) {
        let mut samples = inks.decode().map_err(damaged)?;
        // A JPEG has 255 for no ink.
        samples.iter_mut().for_each(|sample| *sample = !*sample);
        RgbaImage::from_raw(sides.0, sides.1, samples).ok_or_else(|| damaged("an ink is missing"))?.into()
    } else if format == ImageFormat::Jpeg
        && let Some(pixels) = scaled_jpeg(bytes, sides, side_min)
    {
        pixels
    } else {
        DynamicImage::from_decoder(decoder).map_err(damaged)?
    };
    Ok(Picture { format, sides, pixels, orientation, colours })
}

/// Decodes at a quarter or an eighth of the size, from the low frequencies alone. None leaves it to the decoder of `image`,
/// which cannot scale, but takes more kinds of damage.
fn scaled_jpeg(jpeg: &[u8], (width, height): (u32, u32), side_min: u32) -> Option<DynamicImage> {
    let fits = |factor: &u32| {
        width.max(height) / factor >= side_min && width.min(height) / factor >= SCALED_SIDE_MIN
    };
    let factor = [8, 4].into_iter().find(fits)?;
    let mut decoder = jpeg_decoder::Decoder::new(jpeg);
    let (width, height) =
        decoder.scale(width.div_ceil(factor) as u16, height.div_ceil(factor) as u16).ok()?;
    let (width, height) = (width.into(), height.into());
    match decoder.info()?.pixel_format {
        PixelFormat::RGB24 => RgbImage::from_raw(width, height, decoder.decode().ok()?).map(Into::into),
        PixelFormat::L8 => GrayImage::from_raw(width, height, decoder.decode().ok()?).map(Into::into),
        _ => None,
    }
}

/// None unless the JPEG has four inks. The crate `image` would turn them into RGB without their profile.
fn cmyk_decoder(jpeg: &[u8]) -> Option<zune_jpeg::JpegDecoder<ZCursor<&[u8]>>> {
    let options =
        DecoderOptions::default().set_strict_mode(false).set_max_width(usize::MAX).set_max_height(usize::MAX);
    let mut decoder = zune_jpeg::JpegDecoder::new_with_options(
        ZCursor::new(jpeg),
        options.jpeg_set_out_colorspace(ColorSpace::CMYK),
    );
    decoder.decode_headers().ok()?;
    (decoder.info()?.components == 4).then_some(decoder)
}

fn check_size((width, height): (u32, u32)) -> Result<(), Failure> {
    if !(1..=PIXELS_MAX).contains(&(u64::from(width) * u64::from(height))) {
        return Err(Failure::input(format!(
            "The picture has {width} x {height} pixels; the limit is {} million. Scale it down with another program",
            PIXELS_MAX / 1_000_000
        )));
    }
    Ok(())
}

/// The decoder would paint the missing part grey. Segments are skipped, since EXIF has a whole small JPEG in it.
fn is_cut_off(jpeg: &[u8]) -> bool {
    const START_OF_SCAN: u8 = 0xda;
    const END_OF_IMAGE: [u8; 2] = [0xff, 0xd9];
    let mut rest = &jpeg[2..];
    loop {
        rest = match rest {
            [] => return true,
            [0xff, START_OF_SCAN, scan @ ..] => {
                return !scan.windows(2).rev().any(|pair| pair == END_OF_IMAGE);
            }
            [0xff, 0xc0..=0xfe, high, low, ..] => {
                rest.get(2 + usize::from(u16::from_be_bytes([*high, *low]))..).unwrap_or_default()
            }
            [_, after @ ..] => after,
        };
    }
}

fn damaged(error: impl std::fmt::Display) -> Failure {
    Failure::input(format!("The picture is cut off, damaged or of a rare kind: {error}"))
}

fn unsupported(bytes: &[u8], format: Option<ImageFormat>) -> Failure {
    let kind = match (format, bytes.get(4..12)) {
        (Some(format), _) => Some(format!("{format:?}").to_uppercase()),
        (_, Some(b"ftypheic" | b"ftypheix" | b"ftypmif1")) => Some("HEIC".into()),
        _ if bytes.is_empty() => Some("empty".into()),
        _ => container(bytes).map(String::from),
    };
    let but = kind.map(|kind| format!(", but {kind}")).unwrap_or_default();
    Failure::input(format!("The input is no JPEG, PNG or WebP picture{but}"))
}
