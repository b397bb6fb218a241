//! Checks a claim about the tables in a command's output, such as `10 * read[columns] < read[heap]`.
//! A page can then say "less than a tenth" without quoting figures that tuning would change.
//!
//! `COLUMN[ROW]` is the cell under that heading in the row with that first cell. `COLUMN[ROW]#2` is
//! the second such cell in the output. A side can also be a plain number, such as `64 KiB`.

const UNITS: [(&str, f64); 7] = [
    ("", 1.0),
    ("B", 1.0),
    ("KiB", 1024.0),
    ("MiB", 1024.0 * 1024.0),
    ("µs", 1e-6),
    ("ms", 1e-3),
    ("s", 1.0),
];

pub(crate) fn check(claim: &str, output: &str) -> Result<(), String> {
    let sides = claim.split_once(" < ");
    let (left, right) = sides.ok_or_else(|| format!("the claim `{claim}` has no ` < `"))?;
    let value = |side: &str| {
        let factors = side
            .split(" * ")
            .map(|it| number(it).or_else(|| cell(it, output)));
        let product: Option<f64> = factors.product();
        product.ok_or_else(|| format!("there is no number for `{side}` in:\n{output}"))
    };
    if value(left)? < value(right)? {
        Ok(())
    } else {
        Err(format!(
            "the page claims `{claim}`, but the output is:\n{output}"
        ))
    }
}

fn number(text: &str) -> Option<f64> {
    let (digits, unit) = text.split_once(' ').unwrap_or((text, ""));
    let (_, factor) = UNITS.iter().find(|(name, _)| *name == unit)?;
    Some(digits.replace(',', "").parse::<f64>().ok()? * factor)
}

fn cell(address: &str, output: &str) -> Option<f64> {
    let (address, ordinal) = address.split_once('#').unwrap_or((address, "1"));
    let (column, row) = address.strip_suffix(']')?.split_once('[')?;
    let mut position = None;
    let mut found = Vec::new();
    for line in output.lines() {
        let cells = line.split("  ").map(str::trim).filter(|it| !it.is_empty());
        let cells: Vec<&str> = cells.collect();
        if cells.is_empty() {
            position = None;
        } else if let Some(heading) = cells.iter().position(|it| *it == column) {
            position = Some(heading);
        } else if cells[0] == row {
            found.extend(position.and_then(|it| number(cells.get(it)?)));
        }
    }
    let index = ordinal.parse::<usize>().ok()?.checked_sub(1)?;
    found.get(index).copied()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_claim_compares_cells_with_their_units() {
        let output = "design  reads     read\nheap    1,200  1.5 MiB\nby a        3    900 B\n\n\
                      design  written  read\nheap      2 KiB     0\n";
        for claim in [
            "1000 * read[by a] < read[heap]",
            "1199 < reads[heap]",
            "read[heap]#2 < 1",
            "written[heap] < 3 KiB",
        ] {
            assert_eq!(check(claim, output), Ok(()));
        }
        for (claim, message) in [
            ("2000 * read[by a] < read[heap]", "the page claims"),
            ("1200 < reads[heap]", "the page claims"),
            ("reads[heap]#2 < 1", "no number"),
            ("read[lsm] < 1", "no number"),
            ("read[heap] > 1", "has no"),
        ] {
            assert!(check(claim, output).unwrap_err().contains(message));
        }
    }
}
