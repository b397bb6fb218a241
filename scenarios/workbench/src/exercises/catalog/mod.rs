//! The exercises, one in each file.

mod bounding_box;
mod column_order;
mod covering_index;
mod etl;
mod index_budget;
mod live_cube;
mod sort_key;
mod star_query;
mod text_search;

use super::Exercise;

/// All exercises. Their order gives them their numbers in the course, so new ones go at the end.
pub static CATALOG: &[Exercise] = &[
    column_order::EXERCISE,
    covering_index::EXERCISE,
    index_budget::EXERCISE,
    bounding_box::EXERCISE,
    text_search::EXERCISE,
    etl::EXERCISE,
    star_query::EXERCISE,
    sort_key::EXERCISE,
    live_cube::EXERCISE,
];
