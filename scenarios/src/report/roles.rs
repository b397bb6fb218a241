//! The wording for a replica whose name suggests a role that it does not have. Reports and a session's labels share it.

/// A role that a replica's name can suggest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NamedRole {
    Leader,
    Follower,
    Head,
    Middle,
    Tail,
    Spare,
}

/// What to call a replica that has `role`: its name, followed by the role if the name suggests another one.
pub(crate) fn label_in_role(name: &str, role: NamedRole) -> String {
    let remark = match (suggested_role(name), role) {
        (suggested, _) if suggested.is_none_or(|suggested| suggested == role) => None,
        (Some(NamedRole::Leader), NamedRole::Head)
        | (Some(NamedRole::Follower), NamedRole::Middle | NamedRole::Tail) => None,
        (_, NamedRole::Leader) => Some("the leader"),
        (_, NamedRole::Follower) => Some("a follower"),
        (_, NamedRole::Head) => Some("the head"),
        (_, NamedRole::Middle) => Some("in the middle"),
        (_, NamedRole::Tail) => Some("the tail"),
        (_, NamedRole::Spare) => Some("a spare"),
    };
    remark.map_or_else(
        || name.to_owned(),
        |remark| format!("{name} (now {remark})"),
    )
}

/// What to call a leader, head or tail after another has taken over, until it takes on a new role.
pub(crate) fn label_when_deposed(name: &str) -> String {
    match suggested_role(name) {
        Some(NamedRole::Follower) => format!("{name} (deposed as leader)"),
        Some(_) => format!("{name} (deposed)"),
        None => name.to_owned(),
    }
}

pub(crate) fn suggested_role(name: &str) -> Option<NamedRole> {
    name.to_ascii_lowercase()
        .split(|c: char| !c.is_alphabetic())
        .find_map(|word| match word {
            "leader" | "primary" | "master" => Some(NamedRole::Leader),
            "follower" | "secondary" | "standby" | "backup" => Some(NamedRole::Follower),
            "head" => Some(NamedRole::Head),
            "middle" => Some(NamedRole::Middle),
            "tail" => Some(NamedRole::Tail),
            "spare" => Some(NamedRole::Spare),
            _ => None,
        })
}
