//! Laws of records, single cases, and properties of whole clusters.

mod cases;
mod cluster;
mod clusters;
mod failures;
mod growth;
mod members;
mod properties;
mod reads;
mod records;
