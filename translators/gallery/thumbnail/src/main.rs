//! A small, upright copy of a JPEG, PNG or WebP picture. Of its metadata only the colour profile is kept.

mod colours;
mod decode;

use std::io::{Read, Write};
use std::ops::RangeInclusive;
use std::process::ExitCode;

use filter::{Failure, Parameters, read_all};
use image::codecs::{jpeg::JpegEncoder, png::PngEncoder, webp::WebPEncoder};
use image::imageops::{self, FilterType};
use image::{DynamicImage, ImageBuffer, ImageEncoder, ImageFormat, ImageResult, Pixel, RgbaImage};

use colours::{Colours, PNG_HEAD_BYTES, png_chunks};

/// A picture is first averaged down to this many times its final size: that is quick, and needs no second large buffer.
const ROUGH_FACTOR: u32 = 3;
/// A buffer cannot grow beyond 1 GiB.
const INPUT_BYTES_MAX: u64 = 768 * 1024 * 1024;

fn main() -> ExitCode {
    filter::run(&["size", "format", "quality"], |parameters, input, output| {
        let size = within(parameters, "size", 256, 1..=2048)?;
        let quality = within(parameters, "quality", 85, 1..=100)?;
        let format = match parameters.text("format") {
            None => None,
            Some("jpeg") => Some(ImageFormat::Jpeg),
            Some("png") => Some(ImageFormat::Png),
            Some("webp") => Some(ImageFormat::WebP),
            Some(other) => {
                return Err(Failure::parameters(format!(
                    "Parameter format is jpeg, png or webp, not {other:?}"
                )));
            }
        };
        let source = read_all(&mut input.take(INPUT_BYTES_MAX + 1))?;
        if source.len() as u64 > INPUT_BYTES_MAX {
            return Err(Failure::input(
                "The picture is larger than thumbnail's limit of 768 MiB: scale it down with another program",
            ));
        }
        let picture = decode::decode(&source, 2 * size)?;
        let sides = fitted(picture.sides, size);
        let format = format.unwrap_or(picture.format);
        let chunks =
            ([format, picture.format] == [ImageFormat::Png; 2]).then(|| png_chunks(&source)).flatten();
        drop(source);
        let colours = if chunks.is_some() { Colours::Srgb } else { picture.colours };
        let small = if colours.is_cmyk() {
            shrink(picture.pixels.into_rgba8(), sides).into()
        } else if picture.pixels.has_alpha() {
            shrink_with_alpha(picture.pixels.into_rgba8(), sides, format != ImageFormat::Jpeg)
        } else {
            shrink(picture.pixels.into_rgb8(), sides).into()
        };
        let (mut small, profile) = colours.apply(small).map_err(Failure::input)?;
        small.apply_orientation(picture.orientation);
        let mut bytes = Vec::new();
        match format {
            ImageFormat::Jpeg => {
                encode(JpegEncoder::new_with_quality(&mut bytes, quality as u8), &small, profile)
            }
            ImageFormat::Png => encode(PngEncoder::new(&mut bytes), &small, profile),
            _ => encode(WebPEncoder::new_lossless(&mut bytes), &small, profile),
        }
        .map_err(Failure::input)?;
        if let Some(chunks) = chunks {
            bytes.splice(PNG_HEAD_BYTES..PNG_HEAD_BYTES, chunks);
        }
        Ok(output.write_all(&bytes)?)
    })
}

fn within(
    parameters: &Parameters,
    name: &str,
    default: u64,
    range: RangeInclusive<u64>,
) -> Result<u32, Failure> {
    match parameters.integer(name)?.unwrap_or(default) {
        value if range.contains(&value) => Ok(value as u32),
        value => Err(Failure::parameters(format!(
            "Parameter {name} is from {} to {}, not {value}",
            range.start(),
            range.end()
        ))),
    }
}

/// The width and height that fit into a square. Smaller ones stay as they are.
fn fitted((width, height): (u32, u32), size: u32) -> (u32, u32) {
    let longest = width.max(height).max(size);
    let scaled = |side: u32| ((f64::from(side) * f64::from(size) / f64::from(longest)).round() as u32).max(1);
    (scaled(width), scaled(height))
}

fn shrink<P: Pixel<Subpixel = u8> + 'static>(
    mut pixels: ImageBuffer<P, Vec<u8>>,
    (width, height): (u32, u32),
) -> ImageBuffer<P, Vec<u8>> {
    if pixels.dimensions() == (width, height) {
        return pixels;
    }
    if pixels.width().max(pixels.height()) > 2 * ROUGH_FACTOR * width.max(height) {
        let rough = |side: u32, old: u32| (side * ROUGH_FACTOR).min(old);
        pixels = imageops::thumbnail(&pixels, rough(width, pixels.width()), rough(height, pixels.height()));
    }
    imageops::resize(&pixels, width, height, FilterType::CatmullRom)
}

/// Colours are weighted by their opacity, or those of invisible pixels would show at edges. Without alpha, the ground is white.
fn shrink_with_alpha(mut pixels: RgbaImage, sides: (u32, u32), keeps_alpha: bool) -> DynamicImage {
    if keeps_alpha && pixels.dimensions() == sides {
        return pixels.into();
    }
    let recolour = |pixels: &mut RgbaImage, colour_of: fn(u32, u32) -> u32| {
        for [colours @ .., alpha] in pixels.as_chunks_mut::<4>().0.iter_mut().filter(|pixel| pixel[3] < 255) {
            *colours = colours.map(|colour| colour_of(colour.into(), (*alpha).into()).min(255) as u8);
        }
    };
    recolour(&mut pixels, |colour, alpha| (colour * alpha + 127) / 255);
    let mut small = shrink(pixels, sides);
    if keeps_alpha {
        recolour(&mut small, |colour, alpha| (colour * 255 + alpha / 2) / alpha.max(1));
        return small.into();
    }
    recolour(&mut small, |colour, alpha| colour + 255 - alpha);
    DynamicImage::from(small).into_rgb8().into()
}

fn encode(
    mut encoder: impl ImageEncoder,
    pixels: &DynamicImage,
    profile: Option<Vec<u8>>,
) -> ImageResult<()> {
    if let Some(profile) = profile {
        encoder.set_icc_profile(profile).map_err(image::ImageError::Unsupported)?;
    }
    encoder.write_image(pixels.as_bytes(), pixels.width(), pixels.height(), pixels.color().into())
}
