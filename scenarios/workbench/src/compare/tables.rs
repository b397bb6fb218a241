//! A comparison as text, CSV or JSON.

use seedbed_query::{Cost, Value};
use seedbed_text::visible;
use serde_json::json;

use super::{Comparison, Outcome};
use crate::render::grid::{Grid, wrap};
use crate::render::{self, Format, counted, csv, grouped, json, size, time};

const CSV_HEADINGS: &str = "design,layout,engine,indexes,statement,rows,same_rows,rows_examined,\
                            reads,read_bytes,writes,written_bytes,syncs,time_ns,stored_bytes\n";

impl Comparison {
    /// Returns the comparison in a format. Text is wrapped to `width` columns.
    pub fn render(&self, format: Format, width: usize) -> String {
        match format {
            Format::Text => self.text(width),
            Format::Csv | Format::RawCsv => self.csv(format),
            Format::Json => self.json(),
        }
    }

    /// Returns the plan of every statement under every design, wrapped to `width` columns.
    pub fn plans(&self, width: usize) -> String {
        let mut text = String::new();
        for statement in 0..self.statements.len() {
            for outcome in &self.outcomes {
                let label = visible::line(&outcome.label);
                let plan = render::plan(&outcome.measurements[statement].report, width);
                text += &format!("\nPlan of statement {}: {label}\n{plan}", statement + 1);
            }
        }
        text
    }

    fn text(&self, width: usize) -> String {
        let mut text = "Set-up\n".to_owned();
        let headings = ["writes", "written", "syncs", "time", "space"];
        text += &self.table(&headings, |outcome| {
            let cost = &outcome.setup;
            vec![
                grouped(cost.writes),
                size(cost.written_bytes),
                grouped(cost.syncs),
                time(cost.time()),
                size(outcome.stored_bytes),
            ]
        });
        for (index, statement) in self.statements.iter().enumerate() {
            let words: Vec<&str> = statement.split_whitespace().collect();
            let title = format!("{}. {}", index + 1, visible::line(&words.join(" ")));
            text += &format!("\n{}\n", wrap(&title, width).join("\n"));
            text += &self.statement_table(index);
            text += &format!("{}\n", wrap(&self.verdict(index), width).join("\n"));
        }
        text
    }

    fn statement_table(&self, index: usize) -> String {
        let is_query = self
            .outcomes
            .iter()
            .all(|it| it.measurements[index].is_query);
        let mut headings = vec!["examined", "reads", "read", "time"];
        if !is_query {
            headings.insert(3, "written");
        }
        self.table(&headings, |outcome| {
            let cost = &outcome.measurements[index].report.cost;
            let mut cells = vec![
                grouped(cost.rows_examined),
                grouped(cost.reads),
                size(cost.read_bytes),
                time(cost.time()),
            ];
            if !is_query {
                cells.insert(3, size(cost.written_bytes));
            }
            cells
        })
    }

    fn verdict(&self, index: usize) -> String {
        match self.outcomes.first().map(|it| &it.measurements[index]) {
            Some(first) if self.agrees_on(index) && first.is_query => {
                format!(
                    "Every design returned the same {}.",
                    counted(first.report.rows, "row")
                )
            }
            Some(first) if self.agrees_on(index) => {
                format!(
                    "Every design changed {}.",
                    counted(first.report.rows, "row")
                )
            }
            _ => "The designs gave DIFFERENT rows. LIMIT can cause this, unless ORDER BY gives \
                  every row its own place."
                .to_owned(),
        }
    }

    /// Returns a table with one row for each design.
    fn table(&self, headings: &[&str], cells: impl Fn(&Outcome) -> Vec<String>) -> String {
        let headings = [&["design"], headings].concat();
        let rows: Vec<Vec<String>> = (self.outcomes.iter())
            .map(|it| [vec![visible::line(&it.label).into_owned()], cells(it)].concat())
            .collect();
        let mut grid = Grid::default();
        grid.is_right_aligned = (0..headings.len()).map(|column| column > 0).collect();
        grid.fit(&headings);
        rows.iter().for_each(|row| grid.fit(row));
        let mut text = String::new();
        grid.push_row(&headings, &mut text);
        grid.push_rule(&mut text);
        rows.iter().for_each(|row| grid.push_row(row, &mut text));
        text
    }

    /// Returns a row for each design's set-up, and one for each of its statements.
    fn csv(&self, format: Format) -> String {
        let integer = |number: u64| Value::Integer(number as i64);
        let mut text = CSV_HEADINGS.to_owned();
        for outcome in &self.outcomes {
            let indexes = outcome.indexes.join(" ");
            let mut push = |statement: [Value; 3], cost: &Cost, stored_bytes: Value| {
                let design = [
                    &outcome.label,
                    outcome.layout.name(),
                    outcome.engine.name(),
                    &indexes,
                ];
                let numbers = [
                    cost.rows_examined,
                    cost.reads,
                    cost.read_bytes,
                    cost.writes,
                    cost.written_bytes,
                    cost.syncs,
                    cost.time().as_nanos(),
                ];
                let (design, numbers) = (design.map(Value::text), numbers.map(integer));
                let row = [&design[..], &statement, &numbers, &[stored_bytes]].concat();
                csv::push_row(&row, format, &mut text);
            };
            let setup = ["set-up".into(), Value::Null, Value::Null];
            push(setup, &outcome.setup, integer(outcome.stored_bytes));
            for (index, measurement) in outcome.measurements.iter().enumerate() {
                let statement = [
                    Value::text(&self.statements[index]),
                    integer(measurement.report.rows),
                    Value::Boolean(self.agrees_on(index)),
                ];
                push(statement, &measurement.report.cost, Value::Null);
            }
        }
        text
    }

    fn json(&self) -> String {
        let statements = (self.statements.iter().enumerate())
            .map(|(index, text)| json!({ "text": text, "same_rows": self.agrees_on(index) }));
        let designs = self.outcomes.iter().map(|outcome| {
            let measurements = (outcome.measurements.iter())
                .map(|it| json!({ "rows": it.report.rows, "cost": json::cost(&it.report.cost) }));
            json!({
                "label": outcome.label,
                "layout": outcome.layout.name(),
                "engine": outcome.engine.name(),
                "indexes": outcome.indexes,
                "setup": json::cost(&outcome.setup),
                "stored_bytes": outcome.stored_bytes,
                "statements": measurements.collect::<Vec<_>>(),
            })
        });
        format!(
            "{{\"schema\":{},\"statements\":{},\"designs\":{}}}\n",
            json::SCHEMA,
            statements.collect::<serde_json::Value>(),
            designs.collect::<serde_json::Value>()
        )
    }
}
