//! Decides which columns are drawn, and turns their cells into points.

use data::{Cell, Columns};
use filter::{Failure, Parameters};

use crate::axis::{Scale, seconds_of};

const SERIES_MAX: usize = 20;
const BARS_MAX: usize = 1000;
/// The arithmetic of an axis must not overflow.
const MAGNITUDE_MAX: f64 = 1e150;

#[derive(Clone, Copy, PartialEq)]
pub enum Kind {
    Line,
    Bar,
    Scatter,
}

pub struct Plot {
    pub kind: Kind,
    pub scale: Scale,
    pub x_name: String,
    /// Empty if there are several.
    pub y_name: String,
    pub series: Vec<Series>,
}

pub struct Series {
    pub name: String,
    /// In the order of x. A missing y is a gap.
    pub points: Vec<(f64, Option<f64>)>,
}

#[derive(Clone, Default)]
pub struct Value {
    text: String,
    /// By the type of its column.
    number: Option<f64>,
}

impl Value {
    pub fn new(cell: Cell, has_types: bool) -> Self {
        let number = if has_types {
            cell.literal().and_then(|literal| drawable(&literal))
        } else {
            drawable(cell.text)
        };
        Self { text: cell.text.into(), number }
    }
}

static EMPTY: Value = Value { text: String::new(), number: None };

struct Table<'a> {
    names: &'a [String],
    rows: &'a [Vec<Value>],
}

impl Plot {
    pub fn new(
        kind: Kind,
        names: &[String],
        rows: &[Vec<Value>],
        parameters: &Parameters,
    ) -> Result<Self, Failure> {
        if rows.is_empty() || names.is_empty() {
            return Err(Failure::input("The input has no rows to draw"));
        }
        let table = Table { names, rows };
        let named = |parameter| parameters.text(parameter).map(|name| table.find(name)).transpose();
        let by = named("by")?;
        let ys = parameters.text("y").map(|list| table.find_all(list)).transpose()?;
        let is_free = |column: &usize| Some(*column) != by && !ys.iter().flatten().any(|y| y == column);
        // A single column is drawn against the numbers of its rows.
        let x = named("x")?.or((0..names.len()).find(is_free).filter(|_| names.len() > 1));
        let ys = ys.map_or_else(|| table.numeric_columns(&[x, by]), Ok)?;
        let (scale, places) = table.places(x, kind);
        let mut groups = Columns::default();
        let members: Vec<usize> =
            (0..rows.len()).map(|row| groups.place(by.map_or("", |by| &table.cell(row, by).text))).collect();
        let count = groups.names.len() * ys.len();
        if count > SERIES_MAX {
            return Err(Failure::input(format!(
                "The chart would have {count} series; the limit is {SERIES_MAX}. Choose some with y=, or with sql first"
            )));
        }
        let mut series = Vec::new();
        for (group, group_name) in groups.names.iter().enumerate() {
            for &y in &ys {
                let name = match (by, ys.len()) {
                    (None, _) => names[y].clone(),
                    (_, 1) => group_name.clone(),
                    _ => format!("{group_name}: {}", names[y]),
                };
                let mut points = Vec::new();
                for row in (0..rows.len()).filter(|row| members[*row] == group) {
                    let value = table.number(row, y)?;
                    points.extend(places[row].map(|place| (place, value)));
                }
                points.sort_by(|a, b| a.0.total_cmp(&b.0));
                series.push(Series { name, points });
            }
        }
        let x_name = x.map_or("row".into(), |x| names[x].clone());
        let y_name = if let [y] = ys[..] { names[y].clone() } else { String::new() };
        Self { kind, scale, x_name, y_name, series }.checked()
    }

    fn checked(self) -> Result<Self, Failure> {
        let values =
            self.series.iter().flat_map(|series| &series.points).filter(|point| point.1.is_some()).count();
        let repeats =
            self.series.iter().any(|series| series.points.windows(2).any(|pair| pair[0].0 == pair[1].0));
        let repeated = format!(
            "Several rows have the same {:?}: by=COLUMN parts them, and sql can add them up",
            self.x_name
        );
        match self.kind {
            _ if values == 0 => return Err(Failure::input("The input has no row with both an x and a y")),
            Kind::Bar if repeats => return Err(Failure::input(repeated)),
            Kind::Bar if values > BARS_MAX => {
                return Err(Failure::input(format!(
                    "The chart would have {values} bars; the limit is {BARS_MAX}. Use kind=line"
                )));
            }
            Kind::Line if repeats => eprintln!("{repeated}"),
            _ => {}
        }
        Ok(self)
    }
}

impl Table<'_> {
    fn cell(&self, row: usize, column: usize) -> &Value {
        self.rows[row].get(column).unwrap_or(&EMPTY)
    }

    fn cells(&self, column: usize) -> impl Iterator<Item = &Value> {
        (0..self.rows.len()).map(move |row| self.cell(row, column))
    }

    fn find(&self, name: &str) -> Result<usize, Failure> {
        self.names.iter().position(|other| other == name).ok_or_else(|| {
            let known = &self.names[..self.names.len().min(50)];
            Failure::parameters(format!("There is no column {name:?}; the input has {known:?}"))
        })
    }

    /// A comma would end the translator's part of a path, so `+` parts names too.
    fn find_all(&self, list: &str) -> Result<Vec<usize>, Failure> {
        self.find(list)
            .map(|one| vec![one])
            .or_else(|_| list.split([',', '+']).map(|name| self.find(name.trim())).collect())
    }

    /// Those with mostly numbers. A stray text among them is then an error, not a series that is missing.
    fn numeric_columns(&self, taken: &[Option<usize>]) -> Result<Vec<usize>, Failure> {
        let is_numeric = |column: &usize| {
            let filled = || self.cells(*column).filter(|cell| !is_empty(cell));
            filled().filter_map(number).count() * 2 >= filled().count().max(1)
        };
        let found: Vec<usize> = (0..self.names.len())
            .filter(|column| !taken.contains(&Some(*column)))
            .filter(is_numeric)
            .collect();
        if found.is_empty() {
            let known = &self.names[..self.names.len().min(50)];
            return Err(Failure::input(format!(
                "No column beside x has plain numbers such as 1234.5; the input has {known:?}. x= and y= choose columns"
            )));
        }
        let is_left_out = |column: &usize| !taken.contains(&Some(*column)) && !found.contains(column);
        let others: Vec<&String> =
            (0..self.names.len()).filter(is_left_out).map(|column| &self.names[column]).take(50).collect();
        if !others.is_empty() {
            eprintln!("These columns are not numbers, and were left out: {others:?}; y= chooses columns");
        }
        Ok(found)
    }

    fn number(&self, row: usize, column: usize) -> Result<Option<f64>, Failure> {
        let cell = self.cell(row, column);
        if is_empty(cell) {
            return Ok(None);
        }
        // A column that y= names is drawn also where it has leading zeros.
        number(cell).or_else(|| drawable(&cell.text)).map(Some).ok_or_else(|| {
            let shown: String = cell.text.chars().take(40).collect();
            Failure::input(format!(
                "Row {} has {shown:?} in the column {:?}, which is no number that can be drawn; y= chooses other columns, and sql can clean this one",
                row + 1,
                self.names[column]
            ))
        })
    }

    /// Where each row is on the x axis. Bars, and any x but numbers and ISO dates, stand in the order of the input.
    fn places(&self, x: Option<usize>, kind: Kind) -> (Scale, Vec<Option<f64>>) {
        let numbered: Vec<Value> = (1..=self.rows.len())
            .filter(|_| x.is_none())
            .map(|row| Value { text: row.to_string(), number: Some(row as f64) })
            .collect();
        let cells: Vec<&Value> = x.map_or_else(|| numbered.iter().collect(), |x| self.cells(x).collect());
        let all = |place_of: fn(&Value) -> Option<f64>| -> Option<Vec<Option<f64>>> {
            cells
                .iter()
                .map(|cell| if is_empty(cell) { Some(None) } else { place_of(cell).map(Some) })
                .collect()
        };
        let continuous = || {
            let numbers = all(|cell| cell.number.or_else(|| drawable(&cell.text)))
                .map(|places| (Scale::Numbers, places));
            numbers.or_else(|| all(|cell| seconds_of(&cell.text)).map(|places| (Scale::Time, places)))
        };
        if let Some((scale, places)) = (kind != Kind::Bar).then(continuous).flatten() {
            if let Some(row) = places.iter().position(Option::is_none) {
                eprintln!("Row {} has no x: such rows were left out", row + 1);
            }
            return (scale, places);
        }
        let mut categories = Columns::default();
        let places = cells.iter().map(|cell| Some(categories.place(&cell.text) as f64)).collect();
        (Scale::Categories(categories.names), places)
    }
}

fn is_empty(cell: &Value) -> bool {
    cell.text.trim().is_empty()
}

fn number(cell: &Value) -> Option<f64> {
    cell.number
}

fn drawable(text: &str) -> Option<f64> {
    text.trim().parse().ok().filter(|value: &f64| value.abs() < MAGNITUDE_MAX)
}
