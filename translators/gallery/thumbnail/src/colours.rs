//! The meaning of a picture's samples. A thumbnail is RGB, so it can keep only a profile for RGB.

use std::io::Cursor;

use image::{DynamicImage, RgbImage};
use moxcms::{
    Chromaticity, CicpProfile, ColorPrimaries, ColorProfile, DataColorSpace, Layout, MatrixCoefficients,
    Transform8BitExecutor, curve_from_gamma,
};

pub enum Colours {
    Srgb,
    /// The bytes of a profile that goes into the thumbnail.
    Kept(Vec<u8>),
    /// From that space to sRGB.
    Converted(DataColorSpace, std::sync::Arc<Transform8BitExecutor>),
}

impl Colours {
    /// `space` is that of the picture's samples. Viewers ignore a profile for another.
    pub fn of_profile(bytes: Vec<u8>, space: DataColorSpace) -> Self {
        if bytes.get(16..20) == Some(b"RGB ") {
            return Self::Kept(bytes);
        }
        Self::converted(
            ColorProfile::new_from_slice(&bytes).ok().filter(|profile| profile.color_space == space),
        )
    }

    /// A PNG may have the chunks cICP, gAMA and cHRM instead of a profile.
    pub fn of_png(bytes: &[u8]) -> Self {
        let Ok(reader) = png::Decoder::new(Cursor::new(bytes)).read_info() else { return Self::Srgb };
        let info = reader.info();
        if let Some(codes) = info.coding_independent_code_points {
            let known = codes.color_primaries.try_into().ok().zip(codes.transfer_function.try_into().ok());
            return Self::converted(known.map(|(color_primaries, transfer_characteristics)| {
                let matrix_coefficients = MatrixCoefficients::Identity;
                ColorProfile::new_from_cicp(CicpProfile {
                    color_primaries,
                    transfer_characteristics,
                    matrix_coefficients,
                    full_range: true,
                })
            }));
        }
        // Many programs describe sRGB by these chunks.
        let gamma = info
            .gamma()
            .map(|gamma| 1.0 / gamma.into_value())
            .filter(|gamma| gamma.is_finite() && (gamma - 2.2).abs() > 0.05);
        let points = info.chromaticities().map(|all| {
            [all.white, all.red, all.green, all.blue]
                .map(|(x, y)| Chromaticity::new(x.into_value(), y.into_value()))
        });
        let points = points.filter(|points| {
            let srgb = [(0.3127, 0.329), (0.64, 0.33), (0.3, 0.6), (0.15, 0.06)];
            points.iter().zip(srgb).any(|(point, (x, y))| (point.x - x).hypot(point.y - y) > 0.01)
        });
        if gamma.is_none() && points.is_none() {
            return Self::Srgb;
        }
        let mut profile = ColorProfile::new_srgb();
        profile.cicp = None;
        if let Some([white, red, green, blue]) = points {
            profile.update_rgb_colorimetry(white.to_xyyb(), ColorPrimaries { red, green, blue });
        }
        if let Some(gamma) = gamma {
            [profile.red_trc, profile.green_trc, profile.blue_trc] =
                [gamma; 3].map(curve_from_gamma).map(Some);
        }
        Self::converted(Some(profile))
    }

    fn converted(profile: Option<ColorProfile>) -> Self {
        let converted = profile.and_then(|profile| {
            let layout = match profile.color_space {
                DataColorSpace::Cmyk => Layout::Rgba,
                DataColorSpace::Gray => Layout::Gray,
                _ => Layout::Rgb,
            };
            let transform = profile.create_transform_8bit(
                layout,
                &ColorProfile::new_srgb(),
                Layout::Rgb,
                Default::default(),
            );
            Some(Self::Converted(profile.color_space, transform.ok()?))
        });
        converted.unwrap_or_else(|| {
            eprintln!("The colour profile is damaged or does not fit the picture, and was ignored: the colours may differ");
            Self::Srgb
        })
    }

    /// Whether the four samples of a pixel are inks, and not RGBA.
    pub fn is_cmyk(&self) -> bool {
        matches!(self, Self::Converted(DataColorSpace::Cmyk, _))
    }

    /// The pixels to encode, and their profile.
    pub fn apply(
        self,
        mut pixels: DynamicImage,
    ) -> Result<(DynamicImage, Option<Vec<u8>>), moxcms::CmsError> {
        let (space, transform) = match self {
            Self::Srgb => return Ok((pixels, None)),
            Self::Kept(profile) => return Ok((pixels, Some(profile))),
            Self::Converted(space, transform) => (space, transform),
        };
        let count = match space {
            DataColorSpace::Cmyk => 4,
            DataColorSpace::Gray => 1,
            _ => 3,
        };
        let all = pixels.as_bytes().chunks(pixels.color().channel_count().into());
        let samples: Vec<u8> = all.flat_map(|pixel| &pixel[..count]).copied().collect();
        let mut rgb = RgbImage::new(pixels.width(), pixels.height());
        transform.transform(&samples, &mut rgb)?;
        let Some(with_alpha) = pixels.as_mut_rgba8().filter(|_| count < 4) else {
            return Ok((rgb.into(), None));
        };
        with_alpha
            .pixels_mut()
            .zip(rgb.pixels())
            .for_each(|(pixel, colour)| pixel.0[..3].copy_from_slice(&colour.0));
        Ok((pixels, None))
    }
}

/// The signature and the chunk IHDR.
pub const PNG_HEAD_BYTES: usize = 33;

/// The whole chunks that describe a PNG's colours, for a thumbnail that is a PNG too. None if it has a profile.
pub fn png_chunks(png: &[u8]) -> Option<Vec<u8>> {
    let (mut rest, mut found) = (png.get(PNG_HEAD_BYTES..)?, Vec::new());
    loop {
        let chunk;
        (chunk, rest) =
            rest.split_at_checked((u32::from_be_bytes(*rest.first_chunk()?) as usize).checked_add(12)?)?;
        match &chunk[4..8] {
            b"gAMA" | b"cHRM" | b"cICP" | b"sRGB" => found.extend(chunk),
            b"iCCP" => return None,
            b"IDAT" => return Some(found),
            _ => {}
        }
    }
}
