//! The help page, which lists the focused panel's columns and symbols, then every key, and then the
//! other panels.

use super::Document;
use crate::actions::{self, Context};
use crate::model::Model;
use crate::panels::{self, Panel};
use crate::theme::Tint;

const ESSENTIALS: &str = "In the lab, space plays, ← and → step, n finds an anomaly, w asks why, A tries a change, and : finds everything else. All keys are listed below.";

const MOUSE: &[(&str, &str)] = &[
    (
        "click",
        "select a line or node, and again to open it; press a tab or a hint",
    ),
    (
        "drag",
        "move along the timeline, or move the edge between two panels",
    ),
    ("wheel", "scroll what is under the pointer"),
];

pub(super) fn write(model: &Model, document: &mut Document) {
    document.title = "Help".to_owned();
    let focus = model.lab.as_ref().map(|lab| lab.focus);
    if let Some(focus) = focus {
        document.paragraph(ESSENTIALS, Tint::Plain);
        write_panel(focus.panel(), document);
    }
    write_keys(model.screen(), document);
    document.heading("Mouse");
    write_terms(MOUSE, document);
    for panel in panels::CATALOG.iter().filter(|it| Some(it.id) != focus) {
        write_panel(panel, document);
    }
    for context in Context::ALL.into_iter().filter(|it| *it != model.screen()) {
        write_keys(context, document);
    }
}

fn write_panel(panel: &Panel, document: &mut Document) {
    document.heading(&format!("{} {}", panel.id.key_name(), panel.title));
    document.paragraph(panel.about, Tint::Plain);
    write_terms(&(panel.legend)(), document);
}

fn write_keys(context: Context, document: &mut Document) {
    document.heading(context.title());
    for spec in actions::in_context(context) {
        let keys = match spec.keys {
            [] => format!(": {}", spec.title),
            _ => spec.key_names(),
        };
        write_terms(&[(&keys, spec.description)], document);
    }
}

fn write_terms(terms: &[(&str, &str)], document: &mut Document) {
    for (term, meaning) in terms {
        document.hanging((&format!("{term:19} "), Tint::Accent), meaning, Tint::Plain);
    }
}
