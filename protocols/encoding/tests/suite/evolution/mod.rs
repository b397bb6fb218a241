//! Tests of the verdicts, findings and advice on schema changes.

mod properties;
