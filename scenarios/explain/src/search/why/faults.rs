//! The words for faults in an explanation.

use seedbed_sim::{Fault, NodeId};
use seedbed_text::{Text, text};
use seedbed_view::view::FaultView;

use super::narrative::{Narrative, time};

impl Narrative<'_> {
    /// Returns the sentence that describes a fault in the cause.
    pub(super) fn fault_statement(&self, fault: &FaultView) -> Text {
        let end = fault.to.map_or("the end".into(), time);
        let period = text!("from {} to {end}", time(fault.from));
        match &fault.fault {
            Fault::Crash { node } => text!("{} was down {period}.", self.name(*node)),
            Fault::Pause { node } => text!("{} was paused {period}.", self.name(*node)),
            Fault::Partition { sides, .. } => {
                text!("The network was split {period}: {}.", self.sides(sides))
            }
            // The view names both directions of a link if they were cut together.
            Fault::Cut { .. } => {
                text!(
                    "The link {} was cut {period}.",
                    fault.what.trim_start_matches("cut ")
                )
            }
            _ => text!("A fault was active {period}: {}.", fault.what),
        }
    }

    /// Returns the short name of a fault, such as `crash leader`.
    pub(super) fn fault_name(&self, fault: &FaultView) -> Text {
        match &fault.fault {
            Fault::Partition { sides, .. } => text!("partition {}", self.sides(sides)),
            _ => fault.what.clone().into(),
        }
    }

    /// Lists the sides of a partition. A whole site is given by its name, and so are a load's clients.
    fn sides(&self, sides: &[Vec<NodeId>]) -> String {
        let scenario = self.run.scenario;
        let describe = |side: &Vec<NodeId>| {
            let mut names: Vec<String> = Vec::new();
            for node in side {
                let site = scenario.site(*node);
                let mut neighbours = scenario.node_ids().filter(|it| scenario.site(*it) == site);
                let load = scenario.client(*node).and_then(|client| client.load);
                let name = match load {
                    _ if !site.is_empty() && neighbours.all(|it| side.contains(&it)) => {
                        site.to_owned()
                    }
                    Some(load) => format!("clients of {}", scenario.loads[load].name),
                    None => self.name(*node).to_owned(),
                };
                names.extend((!names.contains(&name)).then_some(name));
            }
            names.join(", ")
        };
        Vec::from_iter(sides.iter().map(describe)).join(" | ")
    }
}
