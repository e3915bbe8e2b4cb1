//! Lays a plot out and draws it. There are no fonts here, so the widths of texts are estimates.

use std::error::Error;

use plotters::coord::Shift;
use plotters::prelude::*;
use plotters::style::text_anchor::{HPos, Pos, VPos};

use crate::axis::{Axis, Scale};
use crate::plot::{Kind, Plot};

const FONT: &str = "sans-serif";
/// In pixels, for labels.
const FONT_SIZE: u32 = 15;
const LETTER_WIDTH: u32 = 7;
const LINE_HEIGHT: u32 = 20;
const MARGIN: u32 = 12;
/// Tableau 10. Series beyond ten get paler shades of them.
const COLOURS: [u32; 10] =
    [0x4e79a7, 0xf28e2b, 0xe15759, 0x76b7b2, 0x59a14f, 0xedc948, 0xb07aa1, 0xff9da7, 0x9c755f, 0xbab0ac];

type Area<'a> = DrawingArea<SVGBackend<'a>, Shift>;
type Drawn<T> = Result<T, Box<dyn Error>>;

pub fn draw(plot: &Plot, title: Option<&str>, (width, height): (u32, u32)) -> Drawn<String> {
    let mut svg = String::new();
    let root = SVGBackend::with_string(&mut svg, (width, height)).into_drawing_area();
    root.fill(&WHITE)?;
    let mut top = MARGIN;
    if let Some(title) = title {
        root.draw_text(&label(title, width / 10), &(FONT, 22).into(), (MARGIN as i32, top as i32))?;
        top += 30;
    }
    if plot.series.len() > 1 {
        top = draw_legend(&root, plot, top)?;
    }
    if top + 120 > height {
        return Err(format!(
            "The title and the legend take {top} of {height} pixels: raise height= or width="
        )
        .into());
    }
    draw_plot(&root.margin(top, MARGIN, MARGIN, MARGIN), plot)?;
    root.present()?;
    drop(root);
    Ok(svg)
}

/// Gives the height at which it ends.
fn draw_legend(root: &Area, plot: &Plot, mut top: u32) -> Drawn<u32> {
    let mut left = MARGIN;
    for (index, series) in plot.series.iter().enumerate() {
        let name = label(&series.name, 40);
        let width = width_of(&name) + 30;
        if left > MARGIN && left + width > root.dim_in_pixel().0 {
            (left, top) = (MARGIN, top + LINE_HEIGHT);
        }
        let (x, y) = (left as i32, top as i32);
        root.draw(&Rectangle::new([(x, y), (x + 10, y + 10)], colour(index).filled()))?;
        root.draw_text(&name, &(FONT, FONT_SIZE).into(), (x + 15, y))?;
        left += width;
    }
    Ok(top + LINE_HEIGHT + 4)
}

fn draw_plot(area: &Area, plot: &Plot) -> Drawn<()> {
    let (width, height) = area.dim_in_pixel();
    let points = || plot.series.iter().flat_map(|series| &series.points);
    let values = points().filter_map(|point| point.1).chain((plot.kind == Kind::Bar).then_some(0.0));
    let y_axis = Axis::new(&Scale::Numbers, values, (height / 50) as usize);
    let widest = |axis: &Axis| axis.ticks.iter().map(|tick| width_of(&tick.1)).max().unwrap_or(0);
    let left = widest(&y_axis) + 14 + if plot.y_name.is_empty() { 0 } else { LINE_HEIGHT };
    let room = width.saturating_sub(left + 2 * MARGIN);
    let x_axis = |count: u32| {
        let mut axis = Axis::new(&plot.scale, points().map(|point| point.0), count as usize);
        axis.ticks.iter_mut().for_each(|tick| tick.1 = label(&tick.1, (height / 3 / LETTER_WIDTH).max(12)));
        axis
    };
    // Each bar needs its name, so names that do not fit side by side stand upright.
    let upright = x_axis(room / 14);
    let is_upright = plot.kind == Kind::Bar && (widest(&upright) + 6) * upright.ticks.len() as u32 > room;
    let bottom = LINE_HEIGHT + 10 + if is_upright { widest(&upright) } else { LINE_HEIGHT };
    let mut x_axis =
        if plot.kind == Kind::Bar { upright } else { x_axis(room / (widest(&upright) + 30).max(70)) };
    let overhang = if plot.kind == Kind::Bar { 0 } else { widest(&x_axis) / 2 };
    // The library would centre upright names on the axis, so they are drawn here.
    let upright_names: Vec<(f64, String)> = x_axis
        .ticks
        .iter_mut()
        .filter(|_| is_upright)
        .map(|tick| (tick.0, std::mem::take(&mut tick.1)))
        .collect();
    let floor = y_axis.range.start;

    let mut builder = ChartBuilder::on(area);
    let mut chart = builder
        .margin_right(overhang)
        .x_label_area_size(bottom)
        .y_label_area_size(left)
        .build_cartesian_2d(x_axis, y_axis)?;
    let font = (FONT, FONT_SIZE).into_font();
    chart
        .configure_mesh()
        .disable_x_mesh()
        .bold_line_style(RGBColor(225, 225, 225))
        .axis_style(RGBColor(120, 120, 120))
        .label_style(font.clone())
        .axis_desc_style(font.clone())
        .x_desc(label(&plot.x_name, 60))
        .y_desc(label(&plot.y_name, 40))
        .draw()?;
    let style =
        TextStyle::from(font.transform(FontTransform::Rotate90)).pos(Pos::new(HPos::Left, VPos::Center));
    for (place, name) in upright_names {
        chart
            .plotting_area()
            .draw(&(EmptyElement::at((place, floor)) + Text::new(name, (0, 9), style.clone())))?;
    }
    for (index, series) in plot.series.iter().enumerate() {
        let colour = colour(index);
        let known = |part: &[(f64, Option<f64>)]| -> Vec<(f64, f64)> {
            part.iter().filter_map(|(x, y)| Some((*x, (*y)?))).collect()
        };
        let dot = |point| Circle::new(point, 3, colour.mix(0.8).filled());
        match plot.kind {
            Kind::Scatter => drop(chart.draw_series(known(&series.points).into_iter().map(dot))?),
            Kind::Line => {
                for part in series.points.split(|point| point.1.is_none()).map(known) {
                    match part[..] {
                        [] => continue,
                        [alone] => chart.draw_series([dot(alone)])?,
                        _ => chart.draw_series(LineSeries::new(part, colour.stroke_width(2)))?,
                    };
                }
            }
            Kind::Bar => {
                let bar_width = 0.8 / plot.series.len() as f64;
                let offset = bar_width * index as f64 - 0.4;
                let bar = |(x, y)| {
                    Rectangle::new([(x + offset, y), (x + offset + bar_width, 0.0)], colour.filled())
                };
                chart.draw_series(known(&series.points).into_iter().map(bar))?;
            }
        }
    }
    Ok(())
}

fn colour(index: usize) -> RGBColor {
    let [_, red, green, blue] = COLOURS[index % COLOURS.len()].to_be_bytes();
    let shade = |part: u8| if index < COLOURS.len() { part } else { part / 2 + 128 };
    RGBColor(shade(red), shade(green), shade(blue))
}

/// Shortened, and without the characters that XML forbids. The backend escapes the others.
fn label(text: &str, letters_max: u32) -> String {
    let is_forbidden = |letter: char| letter.is_control() || matches!(letter, '\u{fffe}' | '\u{ffff}');
    let mut letters = text.chars().map(|letter| if is_forbidden(letter) { ' ' } else { letter });
    let shown: String = letters.by_ref().take(letters_max as usize).collect();
    if letters.next().is_some() { shown + "…" } else { shown }
}

/// From the CJK blocks on, letters are twice as wide.
fn width_of(text: &str) -> u32 {
    text.chars().map(|letter| if letter < '\u{2e80}' { LETTER_WIDTH } else { 2 * LETTER_WIDTH }).sum()
}
