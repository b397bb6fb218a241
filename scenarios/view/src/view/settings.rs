//! The settings of a scenario, as the lab's palette lists them. `file::edit::options` makes them.

/// A setting that can be changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SettingView {
    /// What to type before `=`: `routing`, `node.follower-1.engine`.
    pub path: String,
    /// Its value as it would be typed, whether stated, inherited or the default. If it has none, a phrase such as `not set`.
    pub current: String,
    /// One sentence.
    pub description: String,
    /// What it accepts: `a duration, such as 20ms`.
    pub expected: String,
    /// All of its choices, or a few amounts around the present one. Empty for free text.
    pub values: Vec<ValueView>,
}

/// A value that a setting can be given.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ValueView {
    /// What to type after `=`. An empty value removes the setting.
    pub value: String,
    /// What the value does.
    pub meaning: String,
}
